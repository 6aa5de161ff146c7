"""The handlers of an App."""

from __future__ import annotations

import asyncio
import os
import re
import subprocess
import tempfile
import threading
import time
from dataclasses import dataclass, make_dataclass
from decimal import Decimal
from http.client import HTTPConnection
from pathlib import Path
from typing import Union
from unittest.mock import patch

import edri
from edri._internal.handlers.members import Members
from harness import PROXY, AsyncCase, control


@dataclass
class Opened:
    limit: Decimal


@dataclass
class Closed:
    reason: str = ""


def in_a_process(order: str, delivery: edri.Delivery):
    if delivery.attempt == 1 and order == "crash":
        os._exit(7)
    if delivery.attempt == 1 and order == "hang":
        time.sleep(3600)
    if order == "reject":
        raise edri.Reject("no")
    return edri.Append(delivery.event.stream + "/out", edri.Event(order, [os.getpid(), delivery.attempt]))


class AppCase(AsyncCase):
    def setUp(self):
        super().setUp()
        self.app = edri.App()

    async def serve(self, app=None):
        lifespan = (app or self.app).lifespan()
        await lifespan.__aenter__()
        self.addAsyncCleanup(lifespan.__aexit__, None, None, None)

    async def done(self, n, stream="/out"):
        return await self.take(n, self.aio.follow(self.name + stream))

    async def dead(self):
        return str((await self.take(1, self.aio.follow("dead/" + self.name)))[0].data)


class Handlers(AppCase):
    async def test_annotations_select_and_decode_the_events(self):
        @self.app.handler(self.name, stream_prefix=self.name, ordering_key="stream", backoff=[0.01], concurrency=4)
        async def handle(change: Union[Opened, Closed], delivery: edri.Delivery):  # noqa: UP007
            if delivery.attempt == 1 and isinstance(change, Closed):
                raise edri.Retry("later", 0)
            yield edri.Append(self.name + "/out", edri.Event("seen", [repr(change), delivery.attempt]))
            yield edri.Start("divide", 1, id=delivery.effect_id)
            yield edri.AppendLater(self.name + "/later", edri.Event("due"), delay=0)

        await self.serve()
        events = Opened(Decimal("1.50")), self.event(), edri.Event("Opened", {"limit": "much"}), Closed()
        positions = [(await self.aio.append(self.name, event)).position for event in events]
        done = await self.done(2)
        self.assertEqual([e.data for e in done], [["Opened(limit=Decimal('1.50'))", 1], ["Closed(reason='')", 2]])
        self.assertEqual([int(e.attributes["edricause"]) for e in done], positions[::3])
        self.assertIn("/limit: must be a decimal number", await self.dead())
        self.assertEqual(len(await self.done(2, "/later")), 2)

    async def test_a_wrong_declaration_is_refused(self):
        def untyped(event):
            pass

        def extra(event: Opened, other: int):
            pass

        for declare, text in (
            (lambda: self.app.handler(untyped), "name of a subscription"),
            (lambda: self.app.handler("a")(untyped), "selects no events"),
            (lambda: self.app.handler("a")(extra), "must be an edri.Delivery"),
            (lambda: self.app.handler("a", typs="t"), "no option 'typs'"),
            (lambda: self.app.tunnel("a", types="t")(untyped), "async def"),
            (lambda: self.app.workflow(queue="q")(untyped), "result of app.queue"),
            (lambda: self.app.step(queue="q"), "result of app.queue"),
        ):
            with self.subTest(text), self.assertRaisesRegex(TypeError, text):
                declare()
        self.app.handler("a", types="t", processes=1)(untyped)
        with self.assertRaisesRegex(TypeError, "top of a module"):
            await self.app.serve()

    async def test_plain_functions_run_on_threads_at_the_same_time(self):
        both = threading.Barrier(2, timeout=60)

        @self.app.handler(self.name, types=self.name, concurrency=2, timeout=3600)
        def handle(number):
            both.wait()
            if number < 0:
                raise edri.Problem(422, "negative")
            return [number]

        await self.serve()
        calls = [self.aio.call(self.event(n), timeout=90) for n in (1, -1)]
        good, bad = await asyncio.gather(*calls, return_exceptions=True)
        self.assertEqual((good.data, bad.status), ([1], 422))

    async def test_an_event_loses_no_attempt_while_all_threads_hang(self):
        declined, decline = threading.Event(), Members._decline

        @self.app.handler(self.name, types=self.name, timeout=2, backoff=[0.01])
        def handle(number: int, delivery: edri.Delivery):
            declined.wait(60)
            return edri.Append(f"{self.name}/{number}", edri.Event("done", delivery.attempt))

        with patch.object(Members, "_decline", lambda *args: declined.set() or decline(*args)):
            await self.serve()
            await self.aio.commit(*(edri.Append(self.name, self.event(n)) for n in (1, 2)))
            self.assertEqual([(await self.done(1, f"/{n}"))[0].data for n in (1, 2)], [2, 1])

    async def test_an_async_handler_is_canceled_at_its_timeout(self):
        canceled = asyncio.Event()

        @self.app.handler(self.name, types=self.name, timeout=0.05, backoff=[0.01], max_deliver=100)
        async def handle(delivery: edri.Delivery):
            try:
                await asyncio.sleep(3600)
            except asyncio.CancelledError:
                if delivery.lost.is_set():
                    canceled.set()
                raise

        await self.serve()
        await self.aio.append(self.name, self.event())
        await asyncio.wait_for(canceled.wait(), 60)

    async def test_a_process_that_crashes_fails_only_its_own_attempt(self):
        self.app.handler(self.name, types=self.name, processes=2, backoff=[0.01], timeout=3600)(in_a_process)
        await self.serve()
        await self.aio.commit(*(edri.Append(self.name, self.event(order)) for order in ("crash", "work", "reject")))
        done = {e.type: e.data for e in await self.done(2)}
        self.assertEqual((done["crash"][1], done["work"][1]), (2, 1))
        self.assertNotIn(os.getpid(), [pid for pid, _ in done.values()])
        self.assertIn("Reject: no", await self.dead())

    async def test_a_process_is_killed_at_its_timeout(self):
        options = {"processes": 1, "timeout": 0.5, "backoff": [0.01, 0.5], "max_deliver": 100}
        self.app.handler(self.name, types=self.name, **options)(in_a_process)
        await self.serve()
        await self.aio.append(self.name, self.event("hang"))
        self.assertGreater((await self.done(1))[0].data[1], 1)

    async def test_handlers_fetch_from_a_node_that_is_no_host(self):
        app = edri.App("http://" + PROXY)

        @app.handler(self.name, types=self.name)
        async def handle(number: int):
            return number + 1

        control("/faults?path=/v1/work&plan=missing")
        await self.serve(app)
        self.assertEqual((await app.client.call(self.event(1))).data, 2)
        self.assertEqual(control("/faults"), "")

    async def test_a_handler_guards_a_gateway_and_sets_its_answers(self):
        visit = edri.event(self.name, recorded=False)(make_dataclass("Visit", [("cookies", dict)]))
        await self.aio.apply_types(self.name, [visit])

        @self.app.handler(self.name, types=visit)
        async def guard(data):
            if not data["cookies"]:
                return edri.Respond(status=303, headers={"Location": "/login"}, cookies=["seen=1"])
            return {"user": data["cookies"]["name"]}

        @self.app.handler(self.name + ".page", types=self.name + ".page")
        def page(data):
            return edri.Respond("tea", status=201, content_type="text/plain")

        def get(address, headers):
            connection = HTTPConnection(address, timeout=60)
            self.addCleanup(connection.close)
            connection.request("POST", "/page", "{}", {"Content-Type": "application/json", **headers})
            answer = connection.getresponse()
            return answer.status, answer.getheader("Location"), answer.getheader("Set-Cookie"), answer.read()

        await self.serve()
        address = await asyncio.to_thread(self.gateway)
        self.assertEqual((await asyncio.to_thread(get, address, {}))[:3], (303, "/login", "seen=1"))
        answer = await asyncio.to_thread(get, address, {"Cookie": "name=ann"})
        self.assertEqual(answer[::3], (201, b"tea"))
        self.assertEqual([e async for e in self.aio.read(types=visit)], [])

    def gateway(self):
        site = tempfile.TemporaryDirectory()
        self.addCleanup(site.cleanup)
        routes = f"routes:\n  POST /page: {{request: {self.name}.page}}\n"
        types = f"set: {self.name}\ntypes:\n  {self.name}: {{kind: request, recorded: false}}\n"
        Path(site.name, "site.yaml").write_text(f"guard: {self.name}\n{routes}")
        Path(site.name, "types.yaml").write_text(f"{types}  {self.name}.page: {{kind: request}}\n")
        command = [os.environ["EDRI_TEST_CLI"], "gateway", "run", site.name, "--listen", "127.0.0.1:0"]
        process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        printed = ""
        for line in process.stdout:
            printed += line
            if found := re.search(r"http://(127\.0\.0\.1:\d+)", line):
                return found[1]
        raise AssertionError(printed)
