"""Delayed events, updates, starts and lost connections."""

import threading
from datetime import datetime, timezone
from unittest.mock import patch

import edri
from edri import flow
from edri._internal.host.websocket import WebSocket
from edri.testing import Cluster
from on_node import Case, until, working

DAY = 86400


def remind(_):
    return edri.AppendLater("due", edri.Event("due"), delay=DAY)


class Rules(Case):
    def test_delayed_events(self):
        name = self.name
        for day in 1, 1, 2:
            due = datetime(2020, 1, day, tzinfo=timezone.utc)
            self.assertEqual(self.client.append_later(name, edri.Event("due", id=name), at=due), name)
            until(lambda: not self.stored("Delayed/List", stream=name).get("events"))
        self.assertEqual(len(list(self.client.read(name))), 2)
        self.assertFalse(self.client.cancel_later(name))
        self.client.commit(edri.CancelLater(name))

    def test_a_delay_follows_the_test_clock(self):
        app = edri.App()
        app.handler("thread", types=["go"])(remind)
        app.handler("process", types=["go"], processes=1)(remind)
        step = app.step("remind")(lambda: edri.attempt().commit(remind(None)))

        @app.workflow()
        async def code():
            await flow.sleep(10 * DAY)
            await step()

        with Cluster(app) as cluster:
            cluster.result(cluster.client.start(code))
            cluster.client.append("s", edri.Event("go"))
            cluster.client.append_later("due", edri.Event("due"), delay=DAY)
            cluster.sleep(DAY / 2)
            self.assertEqual(list(cluster.client.read("due")), [])
            cluster.sleep(DAY)
            self.assertEqual(["@" in event.id for event in cluster.client.read("due")], [False] * 4)

    def test_handlers_and_steps_start_a_run_once(self):
        app = edri.App()
        start = edri.Start("once", id="once", conflict="use", reuse="never")
        app.workflow("once")(lambda: None)
        app.handler("starts", types=["go"])(lambda _: [start, edri.Append("done", edri.Event("done"))])
        step = app.step("starts", retry=edri.RetryPolicy(attempts=1))(lambda: edri.attempt().commit(start))

        @app.workflow()
        async def code():
            await step()

        with Cluster(app) as cluster:
            for _ in range(2):
                cluster.client.append("s", edri.Event("go"))
                cluster.now()
            cluster.result(cluster.client.start(code))
            self.assertEqual(len(list(cluster.client.read("done"))), 2)
            self.assertEqual(len(list(cluster.client.runs('id = "once"'))), 1)
            self.assertRaisesRegex(edri.Error, "exists", cluster.client.commit, start)

    def test_a_step_checks_keys_and_ends_runs(self):
        app = edri.App()
        effects = edri.Check("lock", 0), edri.Cancel("a", "no longer needed"), edri.Terminate("b")
        step = app.step("ends", retry=edri.RetryPolicy(attempts=1))(lambda: edri.attempt().commit(*effects))

        @app.workflow()
        async def waits():
            await flow.receive("never")

        @app.workflow()
        async def code():
            await step()

        with Cluster(app) as cluster:
            client = cluster.client
            runs = [client.start(waits, id=id) for id in "ab"]
            client.put("lock", 1)
            self.assertRaisesRegex(edri.RunFailed, "revision", cluster.result, client.start(code))
            self.assertEqual([client.describe(run).status for run in runs], ["running"] * 2)
            client.delete("lock")
            cluster.result(client.start(code))
            cluster.now()
            self.assertEqual([client.describe(run).status for run in runs], ["canceled", "terminated"])
            self.assertIsNone(client.get("lock"))

    def test_updates(self):
        self.open_run()
        slow = f"handled: [a-z: ]*run {self.name} has not answered update"
        with edri.Client(timeout=1) as hasty:
            self.assertRaisesRegex(edri.OutcomeUnknown, slow, hasty.update, self.name, "reserve", id="7")
        self.assertRaisesRegex(edri.Error, "belongs to the update reserve", self.client.update, self.name, "release", id="7")
        self.client.terminate(self.name)
        self.assertRaises(edri.Failure, self.client.update, self.name, "reserve", id="7")  # the first update's answer

    def test_a_step_stops_if_its_worker_hears_no_node(self):
        attempts, line = [], threading.Event()
        receive = WebSocket.receive
        app = edri.App()

        @app.step(heartbeat=3, retry=edri.RetryPolicy(attempts=1))
        def copy():
            attempt = edri.attempt()
            attempts.append(attempt)
            while attempts:
                attempt.heartbeat()
                attempt.sleep(0.1)

        @app.workflow(self.name)
        async def code():
            try:
                await copy()
            except edri.Failure as failure:
                return failure.type

        run = self.client.start(code)
        line.set()
        with patch.object(WebSocket, "receive", lambda socket: line.wait() and receive(socket)), working(app):
            try:
                until(lambda: attempts)
                self.assertFalse(attempts[0].canceled.wait(4))
                line.clear()
                until(attempts[0].canceled.is_set)
            finally:
                line.set()
                attempts.clear()
            self.assertEqual(self.client.wait(run, timeout=60), "edri.timeout")
