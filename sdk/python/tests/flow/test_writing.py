"""A thread that writes its own line never waits, and overtakes no other line."""

import socket
import threading
import unittest
from types import SimpleNamespace
from unittest import mock

from edri._internal.host.app_parts import Outbox
from edri._internal.host.websocket import WebSocket


class Order(unittest.TestCase):
    def test_a_line_follows_those_that_the_writer_has_not_written(self):
        written = []
        outbox = Outbox(written.append)
        outbox.put_now(b"1")
        outbox.put(b"2")
        outbox.put_now(b"3")
        taken = outbox.take(0)
        outbox.put_now(b"4")
        written.append(taken)
        written.append(outbox.take(0))
        self.assertEqual(outbox.take(0), b"")
        outbox.put_now(b"5")
        outbox.close()
        outbox.put_now(b"6")
        self.assertEqual(written, [b"1", b"23", b"4", b"5"])


class Offers(unittest.TestCase):
    def setUp(self):
        with socket.create_server(("127.0.0.1", 0)) as listener, mock.patch.object(WebSocket, "_upgrade"):
            server = SimpleNamespace(address=listener.getsockname(), url="", context=lambda: None)
            self.connection = WebSocket(server, "/", {}, 3600)
            with listener.accept()[0] as host:
                self.host = host.makefile("rb")
        self.addCleanup(self.host.close)
        self.addCleanup(self.connection.close)

    def read(self):
        size = self.host.read(2)[1] & 0x7F
        if size == 126:
            size = int.from_bytes(self.host.read(2), "big")
        mask = self.host.read(4)
        return bytes(byte ^ mask[i % 4] for i, byte in enumerate(self.host.read(size)))

    def test_the_next_send_completes_a_frame_that_had_no_room(self):
        self.connection._stream.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4096)
        sent, rest = [], None
        while rest is None:
            sent.append(b"%9d" % len(sent) * 1000)
            rest = self.connection.offer(sent[-1])

        def finish():
            self.connection.send(rest + b"last")
            self.connection.interrupt()

        writer = threading.Thread(target=finish)
        writer.start()
        self.assertEqual([self.read() for _ in range(len(sent) + 1)], [*sent, b"last"])
        writer.join()

    def test_it_does_not_wait_for_another_thread(self):
        with self.connection._stream._writing:
            self.assertEqual(self.connection.offer(b"line"), b"line")

    def test_a_forked_child_writes_nothing(self):
        with mock.patch("os.getpid", return_value=0):
            self.assertEqual(self.connection.offer(b"line"), b"line")

    def test_a_closed_connection_raises_nothing_in_the_caller(self):
        self.connection.close()
        self.assertEqual(self.connection.offer(b"line"), b"")

    def test_an_interrupted_write_ends_the_connection(self):
        with mock.patch.object(socket.socket, "send", side_effect=KeyboardInterrupt):
            self.assertRaises(KeyboardInterrupt, self.connection.offer, b"line")
        self.assertEqual(self.host.read(), b"")
