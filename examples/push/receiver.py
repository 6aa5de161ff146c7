#!/usr/bin/env python3
"""Receives the pushes of a subscription: checks each signature, and answers each order with a bill.

    python3 receiver.py 127.0.0.1:8090 billing.key

It needs no library. docs/guides/delivery/push.md explains it.
"""

import base64
import hmac
import json
import sys
import time
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

MAX_AGE = 300  # seconds; an older request may be a replay
MAX_BYTES = 8 << 20


def is_signed(key: bytes, headers: Message, body: bytes) -> bool:
    """Checks a request as the libraries of Standard Webhooks do."""
    timestamp = headers.get("webhook-timestamp", "")
    if not timestamp.isdecimal() or len(timestamp) > 12 or abs(time.time() - int(timestamp)) > MAX_AGE:
        return False
    signed = f"{headers.get('webhook-id', '')}.{timestamp}.".encode() + body
    expected = b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256"))
    return any(hmac.compare_digest(expected, given.encode()) for given in headers.get("webhook-signature", "").split())


def bill_for(order: dict[str, Any], effect_id: str) -> dict[str, Any]:
    """Returns the event that edri commits with the acknowledgement.

    An order may come twice. Give effect_id to each other system that you call here.
    """
    return {
        "specversion": "1.0",
        "id": effect_id,
        "source": "/billing",
        "type": "bill.made",
        "edristream": "bills",
        "data": {"order": order["edristream"], "total": order["data"]["total"]},
    }


class Receiver(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"  # keeps connections open
    disable_nagle_algorithm = True
    key = b""

    def do_POST(self) -> None:
        length = self.headers.get("content-length", "")
        if not length.isdecimal() or int(length) > MAX_BYTES:
            self.send_error(400)
            return
        body = self.rfile.read(int(length))
        if not is_signed(self.key, self.headers, body):
            self.answer(401, "text/plain", "the signature is wrong")
            return
        try:
            bill = bill_for(json.loads(body), self.headers["webhook-id"])
        except (KeyError, TypeError):
            self.answer(422, "text/plain", "the order has no total")
            return
        self.answer(200, "application/cloudevents+json", json.dumps(bill))

    def answer(self, status: int, content_type: str, text: str) -> None:
        body = text.encode()
        self.send_response(status)
        self.send_header("content-type", content_type)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Server(ThreadingHTTPServer):
    request_queue_size = 512  # each node opens up to 64 connections at once


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit("usage: receiver.py HOST:PORT KEY_FILE")
    host, _, port = sys.argv[1].rpartition(":")
    Receiver.key = base64.b64decode(Path(sys.argv[2]).read_text("utf-8-sig").split()[0].removeprefix("whsec_"))
    Server((host, int(port)), Receiver).serve_forever()


if __name__ == "__main__":
    main()
