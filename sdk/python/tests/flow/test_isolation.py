"""One run neither stops nor slows the others."""

import asyncio
import io
import logging
import sys
import threading
import unittest

import edri
from edri import flow
from playing import NOW, Player, brief

app = edri.App()


@app.step()
def fetch() -> None: ...


class Case(unittest.TestCase):
    def play(self, function):
        player = Player(function)
        self.addCleanup(player.close)
        return player


class Stuck(Case):
    def survives(self, body, tries):
        entered = threading.Event()

        async def code(loops):
            entered.set()
            while loops:
                await body()

        player = self.play(code)
        for _ in range(tries):
            entered.clear()
            player.send("turn", now=NOW, start=player.begin(True))
            stuck = player.copies._thread
            self.assertTrue(entered.wait(60))
            player.copies.tick(11)
            self.assertIn("without waiting", player.lines()[0]["crash"]["message"])
            stuck.join(60)
            self.assertFalse(stuck.is_alive())
            self.assertEqual(brief(player.start(False)), ["return None"])

    def test_a_loop_over_a_wait_that_is_over(self):
        self.survives(lambda: flow.until(lambda: True), tries=20)

    def test_a_loop_leaves_no_lock_held(self):
        lock, handler = threading.Lock(), logging.StreamHandler(io.StringIO())
        record = logging.makeLogRecord({})

        async def body():
            with lock:
                handler.handle(record)

        self.survives(body, tries=20)
        for each in lock, handler.lock:
            self.assertTrue(each.acquire(blocking=False))
            each.release()

    def test_a_loop_without_calls(self):
        async def body():
            while True:
                pass

        self.survives(body, tries=1)


class Growth(Case):
    def calls(self, count, wait, turns):
        """Counts the calls of functions in a run with so many concurrent waits."""
        calls, is_open = [], []

        async def item(number):
            await wait(number, is_open)

        async def code():
            sys.settrace(lambda *_: calls.append(None))
            tasks = [asyncio.create_task(item(number)) for number in range(count)]
            await flow.receive("open")
            is_open.append(True)
            return len(await asyncio.gather(*tasks))

        player = self.play(code)
        player.start()
        commands = player.signal("open")
        for names in turns(count):
            commands = player.turn(signals=[{"name": name} for name in names])
        self.assertEqual(brief(commands)[-1], f"return {count}")
        return len(calls)

    def is_linear(self, wait, turns):
        self.assertLess(self.calls(400, wait, turns), 11 * self.calls(40, wait, turns))

    def test_conditions(self):
        self.is_linear(lambda _, is_open: flow.until(lambda: is_open), lambda _: [])

    def test_signals_of_one_name(self):
        self.is_linear(lambda *_: flow.receive("s"), lambda count: [["s"] * count])
        self.is_linear(lambda *_: flow.receive("s"), lambda count: [["s"]] * count)

    def test_signals_of_many_names(self):
        self.is_linear(lambda n, _: flow.receive(f"{n:03}"), lambda count: [[f"{n:03}"] for n in range(count)][::-1])

    def test_a_signal_goes_to_the_next_wait_if_the_oldest_is_canceled(self):
        async def code():
            stop, first, second = flow.receive("stop"), flow.receive("s"), flow.receive("s")
            stop.add_done_callback(lambda _: first.cancel())
            await asyncio.wait([first, second])
            return second.result()

        player = self.play(code)
        player.start()
        commands = player.turn(signals=[{"name": "s", "input": 7}, {"name": "stop"}])
        self.assertEqual(brief(commands), ["take stop", "take s", "return 7"])


class Timeouts(Case):
    def cancels(self, code):
        """Lets the timer fire, and returns whether each cancel names a timeout."""
        player = self.play(code)
        begun = [command["op"] for command in player.turn(start=player.begin(rules=5)) if command["op"] in ("step", "timer")]
        commands = player.news(begun.index("timer") + 1)
        return [command.get("timedOut", False) for command in commands if command["op"] == "cancel"]

    def test_wait_for(self):
        async def code():
            await asyncio.wait_for(asyncio.gather(fetch(), fetch()), 1)

        self.assertEqual(self.cancels(code), [True, True])
        self.assertEqual(self.cancels(lambda: fetch().get(timeout=1)), [True])

    @unittest.skipIf(sys.version_info < (3, 11), "needs asyncio.timeout")
    def test_timeout_around_a_group(self):
        async def branch():
            await fetch()

        async def code():
            async with asyncio.timeout(1), asyncio.TaskGroup() as group:
                group.create_task(branch())

        self.assertEqual(self.cancels(code), [True])

    def test_a_cancel_after_a_timeout_waits_for_its_step(self):
        async def code():
            step = fetch()
            try:
                await asyncio.wait_for(asyncio.shield(step), 1)
            except asyncio.TimeoutError:
                step.cancel()
            await step

        self.assertEqual(self.cancels(code), [False])

    def test_a_timeout_limits_the_wait_for_a_canceled_step(self):
        async def code():
            step = fetch()
            step.cancel()
            await asyncio.wait_for(step, 1)

        self.assertEqual(self.cancels(code), [True])

    def test_the_wait_for_a_slot_has_two_names(self):
        step = edri.App().step("named", slot_timeout=1)(lambda: None)

        async def code():
            await asyncio.gather(step(), step.with_(queue_timeout=2)(), step.with_(slot_timeout=3)())

        self.assertEqual([command["waitMs"] for command in self.play(code).start()], [1000, 2000, 3000])
        self.assertRaisesRegex(TypeError, "only slot_timeout", step.with_, slot_timeout=1, queue_timeout=1)
