#!/usr/bin/env python3
"""A pynsq worker whose handler always fails. It keeps the default of five attempts, and only its pauses are off.

    failing.py HOST:PORT TOPIC CHANNEL
"""
import asyncio, sys

import nsq

asyncio.set_event_loop(asyncio.new_event_loop())  # This tornado expects that there is one.
address, topic, channel = sys.argv[1:]
nsq.Reader(topic, channel, message_handler=lambda message: False, nsqd_tcp_addresses=[address], max_backoff_duration=0.001)
nsq.run()
