"""What workflow code does in turns and looks. These tests need no cluster, and run on each installed Python."""

import asyncio
import base64
import datetime
import gc
import inspect
import logging
import os
import random
import secrets
import socket
import sys
import threading
import time
import unittest
import uuid
from dataclasses import dataclass
from time import monotonic as renamed

import edri
from edri import flow
from edri._internal.host.app_parts import decode_line
from playing import NOW, Player, brief

logging.getLogger("edri").addHandler(logging.NullHandler())
steps = edri.App()


@dataclass
class Parcel:
    weight: int
    due: datetime.date


@steps.step()
def work(name): ...


@steps.step(timeout=1.5, retry=edri.RetryPolicy(attempts=3, jitter=0, non_retryable=[KeyError, "sold out"]))
def pack(weight: int) -> Parcel: ...


def place(function, offset=0):
    return f"{__file__}:{inspect.getsourcelines(function)[1] + offset}"


class Case(unittest.TestCase):
    def play(self, function, **options):
        self.player = Player(function, **options)
        self.addCleanup(self.player.close)
        return self.player

    def expect(self, commands, *texts):
        self.assertEqual(brief(commands), list(texts), commands)

    def expect_crash(self, commands, *parts):
        self.assertEqual(commands[-1]["op"], "crash", commands)
        for part in parts:
            self.assertIn(part, commands[-1]["message"])


class Values(Case):
    def test_steps_have_options_and_typed_results(self):
        async def code(parcel: Parcel):
            return (await pack.with_(heartbeat=2)(weight=parcel.weight)).due.year

        (command,) = self.play(code).start({"weight": 3, "due": "2026-01-01"})
        retry = {"attempts": 3, "initialMs": 1000, "factor": 2, "jitter": -1, "pause": False}
        retry["nonRetryable"] = ["KeyError", "sold out"]
        options = {"timeoutMs": 1500, "heartbeatMs": 2000, "retry": retry}
        self.assertEqual(command, {"op": "step", "name": "pack", "value": {"weight": 3}, **options})
        self.expect(self.player.news(1, {"weight": 3, "due": "2031-02-03"}), "return 2031")
        self.expect(self.player.start("no parcel"), "fail edri.invalid")

    def test_arguments_are_copied_at_the_call(self):
        async def code():
            items = [1]
            started = work(items)
            items.append(2)
            await started

        self.expect(self.play(code).start(), "work [1]")

    def test_a_huge_value_fails_and_many_commands_are_split(self):
        async def code(size):
            await asyncio.gather(*[work.with_(record_input=True)("x" * size) for _ in range(6)])

        self.expect(self.play(code).start(9 << 20), "fail edri.too_large")
        self.assertEqual(len(self.player.start(900_000)), 6)
        self.assertEqual([did.get("more") for did in self.player.answers], [True, None])

    def test_time_and_randomness_come_from_the_run(self):
        async def code():
            return [flow.now().timestamp(), flow.random().random(), flow.new_id(), flow.random().randrange(1000)]

        commands = self.play(code).start()
        self.assertEqual(commands[0], {"op": "clock"})
        frozen = [NOW / 1000, 0.5059404137702477, "88126eb0-8ed7-4d0d-968c-ec2b740a7798", 393]
        self.assertEqual(commands[1]["value"], frozen)

    def test_a_version_is_the_recorded_one_or_the_lowest_in_a_replay(self):
        async def code():
            return flow.version("x", 1, 3), flow.version("x", 1, 3)

        self.expect(self.play(code).start(), "version x", "return [3, 3]")
        self.expect(self.player.start(replay=True), "version x", "return [1, 1]")
        self.expect(self.player.start(replay=True, marks={"x": 2}), "version x", "return [2, 2]")

    def test_the_logger_is_silent_in_a_replay(self):
        async def code(text):
            flow.logger.warning(text)

        with self.assertLogs("edri.flow") as logs:
            self.play(code).start("replayed", replay=True)
            self.expect(self.player.start("new"), "return None")
        self.assertEqual([record.message for record in logs.records], ["new"])

    def test_with_trace_each_command_names_its_line(self):
        async def code():
            work("a")
            await asyncio.sleep(1)

        commands = self.play(code).turn(start=self.player.begin(trace=True))
        self.assertEqual([command["at"] for command in commands], [place(code, 1), place(code, 2)])

    def test_data_that_nests_too_deeply_stays_bytes(self):
        data = b'{"a]":' * 100_000 + b'"\\"}"' + b"}" * 100_000
        for kind, field in ("frame", "data"), ("value", "value"):
            line = b'{"%b":{"id":7,"%b":%b,"n":"]"}}' % (kind.encode(), field.encode(), data)
            message = {"id": 7, field + "Base64": base64.b64encode(data).decode(), "n": "]"}
            self.assertTrue(decode_line(line) == (kind, message))

    def test_a_step_outside_a_workflow_says_what_to_do(self):
        with self.assertRaisesRegex(RuntimeError, "work.function"):
            work("a")


class Waits(Case):
    def test_a_lost_race_and_a_canceled_wait_take_no_signal(self):
        async def code():
            await flow.first(flow.receive("a"), flow.receive("b"))
            try:
                await asyncio.wait_for(flow.receive("c"), 5)
            except asyncio.TimeoutError:
                await work("late")
            return [await flow.receive("b"), await flow.receive("c")]

        self.play(code).start()
        self.assertEqual(self.player.answers[0]["awaits"], ["a", "b"])
        self.expect(self.player.turn(signals=[{"name": "b", "input": 1}, {"name": "a"}]), "take a", "timer 5000")
        self.expect(self.player.news(1), "work late")
        self.expect(self.player.signal("c", 2))
        self.expect(self.player.news(2), "take b", "take c", "return [1, 2]")

    def test_an_end_says_whether_there_are_compensations(self):
        async def code(how):
            if "undo" in how:
                flow.compensate(work, "undo")
            if "continue" in how:
                raise flow.ContinueAsNew("")

        for how in "return", "continue", "return undo", "continue undo":
            (end,) = self.play(code).start(how)
            self.assertEqual((end["op"], "undoable" in end), (how.split()[0], "undo" in how))

    def test_an_uncaught_timeout_compensates_and_fails(self):
        async def code():
            flow.compensate(work, "first")
            flow.compensate(lambda: work("second"))
            await flow.receive("approved", timeout=60)

        self.expect(self.play(code).start(), "timer 60000")
        self.expect(self.player.news(1), "undo", "work second")
        self.expect(self.player.cancel())
        self.expect(self.player.news(2, error="broken"), "work first")
        (end,) = self.player.news(3)
        message = "no signal approved came within 60 s; compensation: broken"
        self.assertEqual(end["error"], {"type": "edri.timeout", "message": message})

    def test_a_signal_of_the_wrong_type_pauses_the_run(self):
        async def code():
            await flow.receive("n", int)

        self.play(code).start()
        commands = self.player.signal("n", "seven")
        self.expect_crash(commands, place(code, 1), "must be an integer")
        self.assertEqual(commands[-1]["signal"], "n")

    def test_a_canceled_step_that_succeeds_is_compensated(self):
        async def part():
            await work("a")
            flow.compensate(work, "undo")
            await work("never")

        def plain(_):
            work("a").get(timeout=None)
            flow.compensate(work, "undo")
            work("never").get()

        async def nested(_):
            await asyncio.create_task(part())

        async def returned(_):
            async def only():
                await work("a")

            await asyncio.create_task(only())
            flow.compensate(work, "undo")
            await work("never")

        for code in part, plain, nested, returned:
            with self.subTest(code.__name__):
                self.expect(self.play(code).start(), "work a")
                self.expect(self.player.cancel(), "cancel 1")
                self.expect(self.player.news(1), "undo", "work undo")
                self.expect(self.player.news(2), "fail edri.canceled")

    def test_a_timeout_that_a_step_outlasts_reaches_only_its_own_block(self):
        async def two():
            await work("b")
            await work("never")

        async def code():
            result = await asyncio.wait_for(work("a"), 5)
            try:
                await asyncio.wait_for(two(), 5)
            except asyncio.TimeoutError:
                await work(result)

        self.expect(self.play(code).start(), "work a", "timer 5000")
        self.expect(self.player.news(2), "cancel 1")
        self.expect(self.player.news(1, "kept"), "timer 5000", "work b")
        self.expect(self.player.news(3), "cancel 4")
        self.expect(self.player.news(4), "work kept")
        self.expect(self.player.news(5), "return None")

    def test_a_cancel_during_a_timeout_is_not_lost(self):
        async def code():
            await asyncio.wait_for(work("a"), 5)
            await work("never")

        self.play(code).start()
        self.expect(self.player.news(2), "cancel 1")
        self.expect(self.player.cancel())
        self.expect(self.player.news(1), "fail edri.canceled")

    @unittest.skipIf(sys.version_info < (3, 11), "has no TaskGroup")
    def test_a_task_group_fails_with_its_first_failure(self):
        async def branch(name):
            await work(name)

        async def code():
            async with asyncio.timeout(9), asyncio.TaskGroup() as group:
                group.create_task(branch("a"))
                group.create_task(branch("b"))

        self.expect(self.play(code).start(), "timer 9000", "work a", "work b")
        self.expect(self.player.news(2, error="sold out"), "cancel 3")
        self.expect(self.player.news(3, error="edri.canceled"), "cancel 1", "fail sold out")

    def test_plain_functions_run_concurrently_and_time_out(self):
        def code():
            tasks = [flow.branch(lambda name: work(work(name).get()).get(), name) for name in "ab"]
            try:
                return flow.first(*tasks).get(timeout=3).get()
            except asyncio.TimeoutError:
                return "late"

        self.expect(self.play(code).start(), "timer 3000", "work a", "work b")
        self.expect(self.player.news(3, "c"), "work c")
        self.expect(self.player.news(4, "won"), "cancel 1", "return won")
        self.player.start()
        self.expect(self.player.news(1), "return late")

    def test_updates_are_drained_before_the_run_continues(self):
        async def code(total: int):
            async def add(n: int):
                nonlocal total
                total += await work(n)

            flow.on_update("add", add)
            await flow.receive("next")
            await flow.drain_updates()
            raise flow.ContinueAsNew(total, version=2)

        self.play(code).start(1)
        self.expect(self.player.turn(news=[{"update": {"id": "u", "name": "add", "input": 2}}]), "work 2")
        self.expect(self.player.signal("next"), "take next", "drain")
        commands = self.player.news(1, 2)
        self.expect(commands, "answer None", "continue 3")
        self.assertEqual(commands[-1]["version"], 2)

    def test_a_validator_that_returns_false_rejects_the_update(self):
        async def code():
            flow.on_update("withdraw", lambda n: n, validate=lambda n: n <= 10)

        self.play(code).start()
        self.assertNotIn("error", self.player.look("update", "withdraw", 5))
        self.assertEqual(self.player.look("update", "withdraw", 50)["error"]["type"], "edri.invalid")

    def test_looks_change_nothing(self):
        def refuse(n):
            raise edri.Failure("negative")

        async def code():
            flow.on_query("year", lambda: flow.now().year)
            flow.on_query("changes", lambda: work("a"))
            flow.on_update("add", lambda n: n, validate=refuse)

        self.play(code, app=steps_app()).start()
        self.assertEqual(self.player.look("query", "year")["value"], 2026)
        self.assertIn("must not change", self.player.look("query", "changes")["error"]["message"])
        self.assertEqual(self.player.look("query", "other")["error"]["type"], "edri.not_found")
        self.assertEqual(self.player.look("update", "add", -1)["error"]["type"], "negative")
        self.assertEqual(self.player.look("result", "pack", 7)["error"]["type"], "edri.invalid")


def steps_app():
    app = edri.App()
    app._steps.update(steps._steps)
    return app


class Bugs(Case):
    def test_the_clock_randomness_and_the_network_pause_the_run(self):
        offenses = {
            "reads the clock": [
                lambda: time.time(),
                lambda: renamed(),
                lambda: datetime.datetime.now(datetime.timezone.utc),
                lambda: datetime.date.today(),  # noqa: DTZ011
            ],
            "uses randomness": [
                lambda: random.random(),
                lambda: random.choice("abc"),
                lambda: random.Random().random(),
                lambda: uuid.uuid4(),
                lambda: secrets.token_hex(),
                lambda: os.urandom(1),
            ],
            "blocks all runs": [lambda: time.sleep(3600)],
            "uses the network": [lambda: socket.getaddrinfo("127.0.0.1", 1)],
        }
        calls = [(text, call) for text, group in offenses.items() for call in group]

        def plain(i):
            try:
                calls[i][1]()
            except Exception:  # noqa: BLE001
                return "swallowed"

        async def code(i):
            return plain(i)

        for player in self.play(code), self.play(plain):
            for i, (text, call) in enumerate(calls):
                with self.subTest(place(call)):
                    self.expect_crash(player.start(i), place(call) + ":", text)

    def test_what_does_not_steer_the_code_is_allowed(self):
        class Finalized:
            def __del__(self):
                time.time()

        async def code():
            logging.getLogger("edri").warning("reads the clock")
            with flow.unchecked():
                time.time()
            garbage = Finalized()
            garbage.cycle = garbage
            del garbage
            gc.collect()
            return random.Random(1).randrange(10)

        self.expect(self.play(code).start(), "return 2")

    def test_bugs_pause_the_run_and_name_their_line(self):
        async def broken():
            return 1 / 0

        async def forgotten():
            asyncio.create_task(broken())
            await flow.receive("never")

        async def threaded():
            await asyncio.to_thread(print)

        async def unordered():
            await next(iter(asyncio.as_completed([broken()])))

        async def unsendable():
            await work(object())

        async def exits():
            sys.exit(3)

        async def blocks():
            work("a").get()

        self.expect_crash(self.play(forgotten).start(), place(broken, 1), "ZeroDivisionError")
        texts = {threaded: "in a step", unordered: "create_task", unsendable: "JSON", exits: "Exit", blocks: "await"}
        for code, text in texts.items():
            self.expect_crash(self.play(code).start(), place(code, 1), text)

    def test_stuck_code_is_reported_and_other_runs_go_on(self):
        lock, entered = threading.Lock(), threading.Event()
        lock.acquire()
        self.addCleanup(lock.release)

        def plain(how):
            while how != "fine":  # the line that is named
                entered.set() if not entered.is_set() else lock.acquire() if how == "waits" else None

        async def code(how):
            plain(how)

        for function, how in (code, "spins"), (code, "waits"), (plain, "spins"):
            entered.clear()
            player = self.play(function)
            player.send("turn", now=NOW, start=player.begin(how))
            stuck = player.copies._thread
            player.send("turn", now=NOW, start=player.begin("fine"))
            self.assertTrue(entered.wait(60))
            player.copies.tick(9)
            self.assertEqual(player.lines(0), [])
            player.copies.tick(2)
            lines = player.lines()
            lines += player.lines() if len(lines) < 2 else []
            (crash,), (did,) = ([line[kind] for line in lines if kind in line] for kind in ("crash", "did"))
            self.assertEqual((crash["copy"], did["copy"]), (1, 2))
            self.assertRegex(crash["message"], "test_code.py:[0-9]+: .* without waiting")
            if how == "spins":
                stuck.join(60)
                self.assertFalse(stuck.is_alive())

    def test_a_drop_unwinds_the_code_at_once_and_refuses_its_commands(self):
        unwound = []

        async def pages():
            try:
                yield 1
            finally:
                unwound.append("generator")

        async def code():
            generator = pages()
            await generator.__anext__()
            try:
                await work("a")
            finally:
                unwound.append("async")
                await work("never")

        def plain():
            try:
                work("a").get()
            finally:
                unwound.append("plain")
                work("never").get()

        for function in code, plain:
            self.play(function).start()
            self.player.send("drop")
            self.expect(self.player.start(), "work a")
        self.assertEqual(unwound, ["async", "generator", "plain"])
