"""Late signals, values that do not decode, and conditions that wait."""

import asyncio
import unittest

import edri
from edri import flow
from playing import Player

steps = edri.App()


@steps.step()
def weigh() -> int: ...


async def race():
    signal = flow.receive("go")
    if await flow.first(signal, flow.sleep(5)) is not signal:
        raise asyncio.TimeoutError


async def never():
    return False


class Replays(unittest.TestCase):
    def play(self, code):
        player = Player(code)
        self.addCleanup(player.close)
        return player

    def test_a_signal_after_its_timeout_loses_and_stays_in_the_mailbox(self):
        waits = [
            lambda: flow.receive("go", timeout=5),
            lambda: asyncio.wait_for(flow.receive("go"), 5),
            lambda: flow.until(lambda: flow.pending("go"), timeout=5),
            race,
        ]

        async def code(index):
            try:
                await waits[index]()
            except asyncio.TimeoutError:
                return f"expired with {flow.pending('go')}"
            return "came"

        player = self.play(code)
        for index in range(len(waits)):
            for order, want in [({}, "came"), ({"after": 1}, "expired with 1")]:
                player.start(index)
                commands = player.turn(signals=[{"name": "go", **order}], news=[{"seq": 1}])
                self.assertEqual(commands[-1], {"op": "return", "value": want}, index)

    def test_a_turn_reports_each_value_that_does_not_decode(self):
        def add(n: int): ...

        async def code():
            flow.on_update("add", add)
            waits = weigh(), flow.request("tax", returns=int), flow.receive("go", int)
            await asyncio.gather(*waits, return_exceptions=True)

        player = self.play(code)
        player.start()
        self.assertIn("error", player.look("update", "add", "x"))
        update = {"update": {"id": "u", "name": "add", "input": "x"}}
        player.turn(signals=[{"name": "go", "input": "x"}], news=[update, *({"seq": n, "value": "x"} for n in (1, 2))])
        self.assertEqual([report["of"] for report in player.answers[-1]["undecoded"]], ["signal", "update", "", ""])

    def test_a_condition_that_waits_pauses_a_new_run(self):
        conditions = [never, weigh]

        async def code(index):
            await flow.until(conditions[index])

        player = self.play(code)
        for index in range(len(conditions)):
            self.assertIn("cannot wait", player.turn(start=player.begin(index, rules=5))[-1]["message"])
            self.assertEqual(player.turn(start=player.begin(index, rules=5), replay=True)[-1]["op"], "return")
