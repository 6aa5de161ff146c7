"""Code that awaits late or not at all, changes a compensation's arguments, or has effects outside a step."""

import asyncio
import sqlite3
import subprocess
import threading
import unittest
from contextlib import closing

import edri
from edri import flow
from edri._internal.warnings import warn as _warnings
from playing import Player, brief

app = edri.App()
OK = {"name": "ok", "input": 7}


@app.step()
def work(item=None): ...


async def approval():
    approved = flow.receive("ok", timeout=6)
    await work()
    try:
        return await approved
    except TimeoutError:
        return "late"


class Awaiting(unittest.TestCase):
    def start(self, code, **fields):
        _warnings._warned.clear()
        player = Player(code)
        self.addCleanup(player.close)
        self.commands = player.turn(start=player.begin(rules=5), **fields)
        return player

    def outcome(self, code, *signals, **fields):
        return brief(self.start(code).turn(signals=signals, news=[{"seq": 1}, {"seq": 2}], **fields))[-1]

    def test_a_timer_that_beats_an_unawaited_signal_warns(self):
        async def race():
            approved, timer = flow.receive("ok"), flow.sleep(6)
            await work()
            return (await flow.first(approved, timer)).result() or "late"

        async def condition():
            holds = flow.until(lambda: flow.pending("ok"), timeout=6)
            await work()
            return "late" if (await asyncio.gather(holds, return_exceptions=True))[0] else 7

        for code in race, condition:
            with self.subTest(code.__name__), self.assertLogs("edri") as logs:
                self.assertEqual(self.outcome(code, OK), "return late")
                self.assertRegex(logs.output[0], "create_task|flow.pending")

    def test_the_leftmost_of_a_signal_and_an_expired_timer_wins(self):
        async def race(signal_is_left):
            futures = [flow.receive("ok"), flow.sleep(6)]
            await work()
            return (await flow.first(*(futures if signal_is_left else futures[::-1]))).result() or "late"

        marked = ["version edri.first", "return 7"]
        for signal_is_left, feature, turn, want in (
            (True, 8, {}, marked),
            (True, 8, {"replay": True, "marks": {"edri.first": 1}}, marked),
            (True, 8, {"replay": True}, ["return late"]),
            (True, 7, {}, ["return late"]),
            (False, 8, {}, ["return late"]),
        ):
            with self.subTest(signal_is_left=signal_is_left, feature=feature, turn=turn), closing(Player(race)) as player:
                player.turn(start=player.begin(signal_is_left, rules=7, feature=feature))
                commands = brief(player.turn(signals=[OK], news=[{"seq": 1}, {"seq": 2}], **turn))
                self.assertEqual([each for each in commands if each.startswith(("version", "return"))], want)

    def test_a_false_timeout_pauses_the_run(self):
        async def gathered():
            approved = flow.receive("ok", timeout=6)
            await work()
            await asyncio.gather(approved, return_exceptions=True)

        for code in approval, gathered:
            *_, last = self.start(code).turn(signals=[OK], news=[{"seq": 1}, {"seq": 2}])
            self.assertRegex(last["message"], "came in time.*create_task")
        self.assertEqual(self.outcome(approval, OK, replay=True), "return late")

    def test_a_task_waits_in_the_background(self):
        async def code():
            approved = asyncio.create_task(flow.receive("ok", timeout=6))
            await work()
            return await approved

        self.assertEqual(self.outcome(code, OK), "return 7")
        self.assertEqual(_warnings._warned, set())

    def test_an_expired_wait_leaves_its_signal_to_others_and_takes_no_late_signal(self):
        async def code():
            expired = flow.receive("ok", timeout=6)
            await work()
            await flow.receive("ok")
            await expired

        self.assertEqual(self.outcome(code, OK, {**OK, "after": 1}), "fail edri.timeout")

    def test_a_lost_race_takes_no_signal(self):
        async def deadline():
            timer = flow.sleep(6)
            await work()
            await flow.first(flow.receive("ok"), timer)
            return flow.pending("ok")

        async def polls():
            loser = flow.receive("ok", timeout=6)
            await work()
            if not loser.done():
                loser.cancel()
            return flow.pending("ok")

        for code in deadline, polls:
            self.assertEqual(self.outcome(code, OK), "return 1")

    def test_a_compensation_gets_the_latest_arguments_with_a_warning(self):
        async def code():
            booked = []
            for item in 1, 2:
                flow.compensate(work, booked)
                booked.append(item)
            raise edri.Failure("no")

        with self.assertLogs("edri") as logs:
            self.start(code)
        self.assertEqual(brief(self.commands)[-1], "work [1, 2]")
        self.assertIn("deepcopy", logs.output[0])

    def test_a_mistake_pauses_a_run_but_not_its_replay(self):
        def query():
            with closing(sqlite3.connect(":memory:")) as database:
                database.execute("select 1")

        def discards_a_timer():
            flow.sleep(1)

        def discards_a_wait():
            flow.receive("ok")

        def forgets_to_raise():
            flow.ContinueAsNew(1)

        mistakes = [
            (discards_a_timer, "flow.sleep does not wait"),
            (discards_a_wait, "flow.receive does not wait"),
            (forgets_to_raise, "without raise"),
            (lambda: 1 if work() else 0, "step work returns a future, which is always true"),
            (lambda: not flow.child("other"), "always true"),
            (lambda: f"{work()}", "string"),
            (lambda: flow.sleep(flow.now().timestamp()), "decades"),
            (lambda: asyncio.get_running_loop().call_later(flow.now().timestamp(), print), "decades"),
            (lambda: subprocess.run(["true"], check=True), "process"),
            (lambda: threading.Thread().start(), "thread"),
            (query, "SQLite"),
        ]
        for mistake, message in mistakes:

            async def code(_, mistake=mistake):
                mistake()

            with self.subTest(message):
                self.start(code)
                self.assertRegex(self.commands[-1].get("message", ""), r"test_awaiting\.py:\d+: .*" + message)
                self.start(code, replay=True)
                self.assertEqual(self.commands[-1]["op"], "return")

    def test_a_doubtful_use_of_a_future_only_warns(self):
        async def code():
            flow.receive("ok").done()
            call = work()
            with flow.unchecked():
                threading.Thread().start()
            return call and f"{call}"

        with self.assertLogs("edri") as logs:
            self.start(code)
        self.assertRegex(" ".join(logs.output), "done.*always true.*string")
        self.assertEqual(self.commands[-1]["op"], "return")

    def test_correct_code_causes_no_warning(self):
        def plain():
            flow.compensate(work, [1])
            flow.sleep(1).get()
            flow.first(flow.receive("ok"), work()).get()
            raise flow.ContinueAsNew(1)

        async def sleeps():
            await flow.sleep(1)

        for code in plain, sleeps:
            self.outcome(code, OK)
            self.assertEqual(_warnings._warned, set())

    def test_a_client_belongs_in_a_step(self):
        client = edri.AsyncClient(["http://127.0.0.1:1"])

        async def code():
            await client.put("k", 1)

        self.start(code)
        self.assertRegex(self.commands[-1]["message"], "edri client.*use a step")
