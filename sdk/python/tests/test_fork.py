import asyncio
import copy
import multiprocessing
import os
import ssl
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import Any
from unittest.mock import patch

import edri
from edri._internal.host.websocket import WebSocket
from edri._servers import _read_folder, find_servers
from harness import Case

fork = multiprocessing.get_context("fork")


class Fork(Case):
    def in_children(self, n, work):
        children = [fork.Process(target=work, args=(i,), daemon=True) for i in range(n)]
        for child in children:
            child.start()
        for child in children:
            child.join(60)
        self.assertEqual([child.exitcode for child in children], [0] * n)

    def test_children_and_parent_write_and_read_their_own_keys(self):
        def work(i):
            for n in range(5):
                key = f"{self.name}/{i}/{n}"
                self.client.put(key, key)
                assert self.client.get(key).value == key
            self.client.close()

        work("before")
        self.client.put(self.name, "leaves a session and a connection")
        self.in_children(4, work)
        work("after")
        self.assertEqual(len(list(self.client.entries(self.name + "/"))), 30)

    def test_a_fork_while_other_threads_call(self):
        stop = threading.Event()

        def call():
            while not stop.is_set():
                self.client.put(self.name, 1)

        thread = threading.Thread(target=call)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(stop.set)
        self.in_children(4, lambda i: self.client.append(self.name, self.event(i)))
        self.assertEqual(sorted(e.data for e in self.client.read(self.name)), [0, 1, 2, 3])

    def fork_during(self, cls: type, method: str, call: Callable[[], object]) -> None:
        """Delays another thread in a method of OpenSSL. The child fails if it was forked before that delay ended."""
        entered, left = threading.Event(), threading.Event()
        original = getattr(cls, method)

        def delayed(*args: Any, **options: Any) -> Any:
            if not entered.is_set():
                entered.set()
                time.sleep(0.2)
                left.set()
            return original(*args, **options)

        with patch.object(cls, method, delayed), ThreadPoolExecutor() as threads:
            calling = threads.submit(call)
            self.assertTrue(entered.wait(60))
            self.in_children(1, lambda _: sys.exit(0 if left.is_set() else 1))
            calling.result()

    def test_a_fork_waits_for_a_thread_that_may_hold_a_lock_of_openssl(self) -> None:
        async def get() -> None:
            async with edri.AsyncClient() as client:
                await client.get(self.name)

        for cls, method, call in (
            (ssl.SSLContext, "set_ciphers", self.connect),
            (ssl.SSLSocket, "do_handshake", lambda: self.connect().get(self.name)),
            (ssl.SSLObject, "do_handshake", lambda: asyncio.run(get())),
        ):
            with self.subTest(cls.__name__):
                self.fork_during(cls, method, call)

    def test_a_fork_waits_for_a_connection_with_the_programs_own_context(self) -> None:
        class OwnObject(ssl.SSLObject):
            pass

        context = _read_folder(Path(os.environ["EDRI_TLS"]))
        context.sslobject_class = OwnObject

        async def get() -> None:
            async with edri.AsyncClient(tls=context) as client:
                await client.get(self.name)

        def connect_worker() -> None:
            for server in find_servers(tls=context):
                with suppress(ConnectionRefusedError):  # another test has killed this node
                    return WebSocket(server, "/v1/work", server.headers(), 60).close()
            self.fail("no node accepts a connection")

        for caller, call in (("client", lambda: asyncio.run(get())), ("worker", connect_worker)):
            for cls, method in ((ssl.SSLContext, "wrap_bio"), (OwnObject, "do_handshake"), (OwnObject, "read")):
                with self.subTest(caller, method=method):
                    self.fork_during(cls, method, call)
        self.assertIs(context.sslobject_class, OwnObject)

    def test_a_copy_has_its_own_sessions(self):
        self.client.put(self.name, 0)
        with copy.deepcopy(self.client) as other:
            self.assertLess(self.client.put(self.name, 1), other.put(self.name, 2))

    def test_a_read_goes_on_in_both_processes(self):
        self.client.commit(*(edri.Append(self.name, self.event("x" * 100_000)) for _ in range(10)))
        events = self.client.read(self.name)
        next(events)

        def finish(_):
            assert [e.revision for e in events] == list(range(2, 11))

        self.in_children(1, finish)
        finish(None)

    def test_a_handler_may_fork(self):
        def handle(d):
            self.in_children(1, lambda _: self.client.put(self.name, os.getpid()))
            return [edri.Append(self.name + "/out", edri.Event("done", d.attempt))]

        self.client.subscribe(self.name, types=self.name, max_deliver=1)
        self.client.append(self.name, self.event())
        stop = threading.Event()
        self.client.consume(self.name, lambda d: stop.set() or handle(d), stop=stop)
        self.assertEqual([e.data for e in self.client.read(self.name + "/out")], [1])
        self.assertNotEqual(self.client.get(self.name).value, os.getpid())
