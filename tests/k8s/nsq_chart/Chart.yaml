apiVersion: v2
name: nsq
version: 0.0.1
description: >-
  A stand-in for NSQ's chart, which no package registry has. It shares what the manual's recipe depends on: image.repository and
  image.tag apply to all three programs, nsqd is a StatefulSet, names begin with the release, and the probes always ask /ping.
