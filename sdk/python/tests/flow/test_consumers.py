"""Deleted subscriptions, hung handlers and watches."""

import asyncio
import multiprocessing
import subprocess
import sys
import threading
import time
from concurrent.futures import Future
from contextlib import contextmanager, suppress
from unittest.mock import patch

import edri
from edri._errors import NodeTooOld
from edri._internal.host.link import Link
from edri._internal.host.websocket import Refused
from edri._transport import Attempt, Transport
from on_node import Case, until, working

HANGS_AND_EXITS = """
import sys, threading, edri
edri.Client().consume(sys.argv[1], lambda _: threading.Event().wait(), timeout=0.1)
"""


def note(delivery: edri.Delivery):
    return edri.Append(delivery.subscription, edri.Event("handled", delivery.event.data))


def begin(function, *args, **options):
    """Calls a function on a thread that cannot keep the tests from ending."""
    outcome = Future()

    def call():
        try:
            outcome.set_result(function(*args, **options))
        except Exception as error:  # noqa: BLE001
            outcome.set_exception(error)

    threading.Thread(target=call, daemon=True).start()
    return outcome


class DeletedSubscriptions(Case):
    def app(self, *suffixes):
        app = edri.App(grace=0.1)
        for suffix in suffixes:
            app.handler(self.name + suffix, types=[self.name], processes=int(suffix == "process"))(note)
        return app

    def run_app(self, app):
        loop = asyncio.new_event_loop()
        self.worker = app._new_worker(loop)
        running = begin(app._run, self.worker, loop)
        self.addCleanup(running.exception, 60)
        self.addCleanup(app.stop)
        until(self.worker.connected.is_set)
        return running

    def handled(self, suffix):
        return [event.data for event in self.client.read(self.name + suffix)]

    def send(self, number, *suffixes):
        self.client.append(self.name, edri.Event(self.name, number))
        until(lambda: all(number in self.handled(suffix) for suffix in suffixes))

    def delete(self, suffix):
        self.assertTrue(self.client.unsubscribe(self.name + suffix))

    @contextmanager
    def disconnected(self):
        link = self.worker._link
        with patch.object(link, "_open", side_effect=ConnectionError) as opening:
            link._socket.interrupt()
            until(lambda: opening.called)
            yield

    def test_a_deleted_subscription_ends_only_its_handler(self):
        running = self.run_app(self.app("mail", "process", "bill"))
        self.send(1, "mail", "process", "bill")
        with self.assertLogs("edri", "ERROR") as logs:
            self.delete("mail")
            until(lambda: logs.output)
        self.assertIn(f"handler {self.name}mail has ended", logs.output[0])
        self.send(2, "process", "bill")
        children = set(multiprocessing.active_children())
        with self.disconnected():
            self.delete("process")
        self.send(3, "bill")
        until(lambda: children - set(multiprocessing.active_children()))
        self.assertEqual([self.client.unsubscribe(self.name + suffix) for suffix in ("mail", "process")], [False, False])
        self.assertEqual((self.handled("mail"), self.handled("process")), ([1], [1, 2]))
        self.delete("bill")
        self.assertEqual(running.exception(60).code, "not_found")

    def test_workflows_go_on_after_a_tunnel_handler_has_ended(self):
        app, began, ended = self.app(), threading.Event(), threading.Event()
        code = app.workflow(self.name)(lambda: 7)

        @app.tunnel(self.name, types=[self.name])
        async def chat(_delivery, _tunnel):
            began.set()
            try:
                await asyncio.Event().wait()
            finally:
                ended.set()

        running = self.run_app(app)
        with self.client.open_tunnel(edri.Event(self.name)) as tunnel:
            until(began.is_set)
            self.delete("")
            until(ended.is_set)
            tunnel.detach()
        self.assertEqual(self.client.wait(self.client.start(code), timeout=60), 7)
        self.assertFalse(running.done())

    def test_a_subscription_that_a_restore_has_lost_is_created_again(self):
        self.run_app(self.app("mail", "bill"))
        with self.disconnected():
            self.delete("mail")
            self.worker._parts[-1]._epochs[self.name + "mail"] = "ab" * 16
        self.send(1, "mail", "bill")

    def test_an_app_waits_if_a_restore_has_brought_older_nodes(self):
        running = self.run_app(self.app("mail"))
        with patch.object(Transport, "check_version", side_effect=NodeTooOld("invalid", "too old")) as checking:
            with self.disconnected():
                self.worker._parts[-1]._epochs[self.name + "mail"] = "ab" * 16
            until(lambda: checking.call_count > 1 or running.done())
        self.assertFalse(running.done())
        self.send(1, "mail")

    def test_handlers_that_fetch_end_one_by_one(self):
        with patch.object(Link, "_open", side_effect=Refused(404, {}, b"")):
            running = self.run_app(self.app("mail", "bill"))
        with self.assertLogs("edri", "ERROR") as logs:
            self.delete("mail")
            until(lambda: logs.output)
        self.send(1, "bill")
        self.delete("bill")
        self.assertEqual(running.exception(60).code, "not_found")


class HungHandlers(Case):
    def setUp(self):
        super().setUp()
        self.began, self.release, self.stop = [], threading.Event(), threading.Event()
        self.addCleanup(self.release.set)
        self.addCleanup(self.stop.set)
        self.client.append(self.name, edri.Event(self.name))

    def hang(self, delivery):
        self.began.append(delivery.subscription)
        self.release.wait()

    async def ignore_cancels(self, delivery):
        self.began.append(delivery.subscription)
        while not self.release.is_set():
            with suppress(asyncio.CancelledError):
                await asyncio.sleep(0.05)

    def consume(self, consume, suffix, handler, **options):
        name = self.name + suffix
        self.client.subscribe(name, types=[self.name], ack_wait=3600)
        consuming = begin(consume, name, handler, timeout=0.1, **{"stop": self.stop, **options})
        until(lambda: name in self.began)
        return consuming

    def test_consume_raises_if_all_handlers_hang(self):
        def consume_async(*args, **options):
            asyncio.run(edri.AsyncClient().consume(*args, **options))

        stop = threading.Event()
        stopped = self.consume(self.client.consume, "stopped", self.hang, concurrency=3, stop=stop)
        two = self.consume(self.client.consume, "two", self.hang, concurrency=2)
        for stalled in (
            self.consume(self.client.consume, "thread", self.hang),
            self.consume(self.client.consume, "task", self.ignore_cancels),
            self.consume(consume_async, "async", self.hang),
        ):
            self.assertEqual(stalled.exception(60).code, "deadline_exceeded")
        self.assertFalse(stopped.done() or two.done())
        stop.set()
        self.assertIsNone(stopped.result(60))
        self.client.append(self.name, edri.Event(self.name))
        self.assertEqual(two.exception(60).code, "deadline_exceeded")

    def test_an_app_replaces_a_limited_number_of_hung_threads(self):
        def threads():
            return sum(thread.name.startswith("edri-" + self.name) for thread in threading.enumerate())

        app = edri.App(grace=0.1)

        @app.handler(self.name, types=[self.name], timeout=0.2, backoff=[0.01], max_deliver=100)
        def handle(delivery: edri.Delivery):
            self.hang(delivery)

        with patch("edri._internal.deliveries.runners._MAX_HUNG_THREADS", 2), working(app):
            until(lambda: len(self.began) == 3)
            time.sleep(1)
            self.assertEqual((len(self.began), threads()), (3, 3))
            self.release.set()
            until(lambda: len(self.began) > 3 and threads() == 1)
        until(lambda: not threads())

    def test_a_hung_handler_lets_the_program_exit(self):
        self.client.subscribe(self.name, types=[self.name])
        ended = subprocess.run([sys.executable, "-c", HANGS_AND_EXITS, self.name], capture_output=True, timeout=60, check=False)
        self.assertIn(b"deadline_exceeded", ended.stderr)


class Watches(Case):
    @contextmanager
    def writing_later(self):
        """Keeps writing the key "later", which ends the wait of a watch that has begun too late."""
        done = threading.Event()

        def write():
            while not done.wait(0.05):
                self.client.put(self.name + "later", 1)

        writing = begin(write)
        try:
            yield
        finally:
            done.set()
            writing.result(60)

    def test_a_watch_sees_the_writes_before_its_first_iteration(self):
        async def first_change():
            async with edri.AsyncClient() as client:
                changes = client.watch(self.name)
                await asyncio.gather(client.put(self.name + "first", 1), client.commit(edri.Put(self.name + "first", 2)))
                with self.writing_later():
                    return await changes.__anext__()

        self.client.put(self.name + "earlier", 1)
        changes = self.client.watch(self.name)
        with edri.Client() as other:
            other.put(self.name + "first", 1)
        with self.writing_later():
            self.assertEqual(next(changes).key, self.name + "first")
        change = asyncio.run(first_change())
        self.assertEqual((change.key, change.value), (self.name + "first", 1))

    def test_a_watch_that_cannot_begin_fails_alone(self):
        async def watch():
            async with edri.AsyncClient() as client:
                changes = client.watch(bucket=self.name)
                await client.create_bucket(self.name)
                with self.assertRaisesRegex(edri.Error, "not_found"):
                    await changes.__anext__()
                changes = client.watch(bucket=self.name)
                await client.delete_bucket(self.name)
                self.assertEqual((await changes.__anext__()).kind, "bucket_deleted")

        asyncio.run(watch())

    def test_a_watch_ends_with_its_client(self):
        start = self.client.put(self.name, 1)
        self.client.put(self.name, 2)

        async def watch():
            client = edri.AsyncClient()
            changes = client.watch(self.name, start=start + 1)
            await changes.__anext__()
            waiting = asyncio.ensure_future(changes.__anext__())
            await asyncio.sleep(0.05)
            await client.close()
            with self.assertRaises(StopAsyncIteration):
                await asyncio.wait_for(waiting, 60)

        client = self.client
        unused, paused, busy = (client.watch(self.name, start=start) for _ in range(3))
        next(paused)
        next(busy)
        next(busy)
        waiting = begin(list, busy)
        time.sleep(0.05)
        client.close()
        self.assertEqual([waiting.result(60), list(unused), list(paused)], [[], [], []])
        self.assertEqual(next(client.watch(self.name, start=start)).value, 1)  # a closed client may be used again
        asyncio.run(watch())

    def test_follow_ends_with_its_client(self):
        for number in 1, 2:
            self.client.append(self.name, edri.Event(self.name, number))
        unused, paused, busy = (self.client.follow(self.name) for _ in range(3))
        next(paused)
        self.assertEqual([next(busy).data, next(busy).data], [1, 2])
        batches = self.client.follow_batches(self.name)
        waiting = [begin(list, busy), begin(list, batches)]
        time.sleep(0.05)
        self.client.close()
        self.assertEqual([waiting[0].result(60), list(unused), list(paused)], [[], [], []])
        waiting[1].result(60)

    def test_follow_ends_with_its_client_during_an_outage(self):
        with patch.object(Attempt, "send", side_effect=ConnectionError) as sending:
            waiting = begin(list, self.client.follow(self.name))
            until(lambda: sending.called)
            self.client.close()
            self.assertEqual(waiting.result(60), [])
