"""A stand-in for the external APIs that the recipes call. It prints each request."""

import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        print(self.path, self.headers["Idempotency-Key"], body[:100].decode(errors="replace"), flush=True)
        self.send_response_only(204)
        self.end_headers()


ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
