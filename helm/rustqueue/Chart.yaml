apiVersion: v2
name: rustqueue
description: A durable message queue that speaks the protocol of NSQ, with the operator that runs it
type: application
version: 0.18.0
appVersion: 0.18.0
kubeVersion: ">=1.28.0-0"
keywords: [messaging, nsq, share-nothing, operator]
