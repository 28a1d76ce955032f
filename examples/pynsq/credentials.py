"""The flags of the producer and the worker for TLS and AUTH."""
import argparse
import ssl
from pathlib import Path
from typing import Any


def parse(parser: argparse.ArgumentParser) -> tuple[argparse.Namespace, dict[str, Any]]:
    """Returns the arguments, and the options for a Reader or a Writer."""
    parser.add_argument("--tls-ca", metavar="FILE", help="use TLS, and trust the certificates in this file")
    parser.add_argument("--tls-cert", metavar="FILE", help="client certificate")
    parser.add_argument("--tls-key", metavar="FILE", help="key of the client certificate")
    parser.add_argument("--auth-secret-file", metavar="FILE", help="file with the secret for AUTH")
    args = parser.parse_args()
    if bool(args.tls_cert) != bool(args.tls_key) or (args.tls_cert and not args.tls_ca):
        parser.error("--tls-cert and --tls-key need each other, and --tls-ca")
    for name in (args.tls_ca, args.tls_cert, args.tls_key, args.auth_secret_file):
        if name and not Path(name).is_file():  # pynsq would only log that, at each connection.
            parser.error(f"{name} is not a file")
    options: dict[str, Any] = {}
    if args.auth_secret_file:
        options["auth_secret"] = Path(args.auth_secret_file).read_text("utf-8-sig").strip().encode()
    if args.tls_ca:
        options.update(tls_v1=True, tls_options={"cert_reqs": ssl.CERT_REQUIRED, "ca_certs": args.tls_ca})
    if args.tls_cert:
        options["tls_options"].update(certfile=args.tls_cert, keyfile=args.tls_key)
    return args, options
