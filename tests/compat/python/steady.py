#!/usr/bin/env python3
"""Publishes numbered bodies with pynsq's default settings and no retry, until it is ended. Prints each acknowledged body and each error.

    steady.py --tcp HOST:PORT --topic T [--tls-ca FILE --auth-secret SECRET]
"""
import argparse, asyncio, itertools, logging, ssl

import nsq
import tornado.ioloop

asyncio.set_event_loop(asyncio.new_event_loop())  # This tornado expects that there is one.
logging.disable(logging.CRITICAL)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--tcp", required=True)
    parser.add_argument("--topic", required=True)
    parser.add_argument("--tls-ca")
    parser.add_argument("--auth-secret", type=str.encode)
    args = parser.parse_args()
    tls = {"tls_v1": True, "tls_options": {"cert_reqs": ssl.CERT_REQUIRED, "ca_certs": args.tls_ca}} if args.tls_ca else {}
    writer, numbers = nsq.Writer([args.tcp], auth_secret=args.auth_secret, **tls), itertools.count()
    ready = False

    def publish():
        nonlocal ready
        ready = ready or bool(writer.conns)     # the Writer connects in the background
        if ready:
            body = "%s.%d" % (args.topic, next(numbers))
            writer.pub(args.topic, body.encode(), lambda _, reply: print(body if reply == b"OK" else "error: %r" % reply, flush=True))

    tornado.ioloop.PeriodicCallback(publish, 20).start()
    tornado.ioloop.IOLoop.current().start()


if __name__ == "__main__":
    main()
