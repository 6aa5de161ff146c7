import asyncio
import ssl
import threading
import time
import unittest
from typing import Any

from edri._internal.connection import io, io_asyncio
from edri._servers import Server


class SlowContext(ssl.SSLContext):
    """Notes which protocols each connection offers. It takes long to make a connection for asyncio."""

    def __init__(self, _protocol: int) -> None:
        self.protocols = ["http/1.1"]
        self.offered: dict[str, list[str]] = {}
        self.busy = threading.Event()

    def set_alpn_protocols(self, protocols: Any) -> None:
        self.protocols = protocols

    def wrap_bio(self, *args: Any, **options: Any) -> ssl.SSLObject:
        self.busy.set()
        time.sleep(0.3)
        self.offered["asyncio"] = self.protocols
        return super().wrap_bio(*args, **options)

    def wrap_socket(self, *args: Any, **options: Any) -> ssl.SSLSocket:
        self.offered["thread"] = self.protocols
        return super().wrap_socket(*args, **options)


class SharedContext(unittest.IsolatedAsyncioTestCase):
    async def test_a_thread_never_offers_the_http2_of_another_connection(self) -> None:
        silent = await asyncio.start_server(lambda _, writer: self.addCleanup(writer.close), "127.0.0.1", 0)
        self.addCleanup(silent.close)
        context = SlowContext(ssl.PROTOCOL_TLS_CLIENT)
        node = Server(f"127.0.0.1:{silent.sockets[0].getsockname()[1]}", context, None)
        blocking, other = io._Socket(node), io_asyncio.Stream(node, http2=True)
        self.addCleanup(blocking.close)
        self.addCleanup(other.close)

        def connect_meanwhile() -> None:
            self.assertTrue(context.busy.wait(60))
            asyncio.run(blocking.open(0.5))

        await asyncio.gather(asyncio.to_thread(connect_meanwhile), other.open(0))
        self.assertEqual(context.offered, {"asyncio": ["h2"], "thread": ["http/1.1"]})
