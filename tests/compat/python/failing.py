#!/usr/bin/env python3
"""A pynsq worker whose handler always fails. It keeps the default of five attempts, and only its pauses are off.

    failing.py HOST:PORT TOPIC CHANNEL
"""
import sys

import nsq

address, topic, channel = sys.argv[1:]
nsq.Reader(topic, channel, message_handler=lambda message: False, nsqd_tcp_addresses=[address], max_backoff_duration=0)
nsq.run()
