"""Batches of signals, and starts that pass their signal on. EDRI_BINARY names the command edri."""

import asyncio
import unittest

import edri
from edri import flow, testing
from playing import Player, brief


class Batches(unittest.TestCase):
    def play(self, function):
        player = Player(function)
        self.addCleanup(player.close)
        return player

    def test_each_limit_ends_a_batch(self):
        async def code():
            return await flow.receive_batch("n", int, max=3, quiet=2, within=30)

        player = self.play(code)
        for turn, want in [
            ({"news": [{"seq": 3}]}, ["cancel 1", *["take n"] * 2, "return [1, 2]"]),
            ({"news": [{"seq": 1}]}, ["cancel 3", *["take n"] * 2, "return [1, 2]"]),
            ({"signals": [{"name": "n", "input": 3}] * 2}, ["cancel 3", "cancel 1", *["take n"] * 3, "return [1, 2, 3]"]),
            ({"news": [{"cancel": {}}]}, ["cancel 3", "cancel 1", "fail edri.canceled"]),
        ]:
            self.assertEqual(brief(player.start()), [])
            self.assertEqual(brief(player.signal("n", 1)), ["timer 30000", "timer 2000"])
            self.assertEqual(brief(player.signal("other")), [])
            self.assertEqual(brief(player.signal("n", 2)), ["cancel 2", "timer 2000"])
            self.assertEqual(player.answers[0]["awaits"], ["n"])
            self.assertEqual(brief(player.turn(**turn)), want)

    def test_a_signal_after_the_time_limit_belongs_to_the_next_batch(self):
        async def code(limits):
            return [await flow.receive_batch("n", **limits), flow.pending("n")]

        player = self.play(code)
        for limits in {"within": 20}, {"quiet": 20}, {"within": 20, "max": 2}:
            player.start(limits, signals=[{"name": "n", "input": "a"}])
            commands = player.turn(news=[{"seq": 1}], signals=[{"name": "n", "input": "b", "after": 1}])
            self.assertEqual(commands[-1]["value"], [["a"], 1])

    def test_a_bad_signal_costs_no_other_signal(self):
        async def code():
            got = []
            while flow.pending("n"):
                try:
                    got.append(await flow.receive_batch("n", int))
                except edri.Failure as failure:
                    got.append(failure.type)
            return got

        commands = self.play(code).start(signals=[{"name": "n", "input": v} for v in (1, 2, "bad", 3)])
        self.assertEqual(commands[-1]["value"], [[1, 2], "edri.invalid", [3]])

    def test_a_batch_is_not_empty_if_another_wait_takes_its_signal(self):
        async def code():
            return await asyncio.gather(flow.receive_batch("n", quiet=2), flow.receive("n"))

        player = self.play(code)
        player.start()
        self.assertEqual(brief(player.signal("n", 1)), ["timer 2000", "take n", "cancel 1"])
        player.signal("n", 2)
        self.assertEqual(player.news(2)[-1]["value"], [[2], 1])

    def test_the_loser_of_a_race_takes_nothing(self):
        async def code():
            await flow.first(flow.receive_batch("n", quiet=2), flow.receive("stop"))
            await flow.receive("count")
            return flow.pending("n")

        player = self.play(code)
        player.start(signals=[{"name": "n"}])
        player.signal("stop")
        player.news(1)
        self.assertEqual(player.signal("count")[-1]["value"], 1)


class PassSignal(unittest.TestCase):
    def test_signals_that_come_after_the_batch_reach_the_next_run(self):
        app, effect_ids = edri.App(), []
        options = {"id": "user", "conflict": "use", "signal": ("n", 1), "pass_signal": True}

        @app.step()
        def save(batch):
            effect_ids.append(edri.attempt().effect_id)

        @app.workflow()
        async def index():
            await save(await flow.receive_batch("n", max=1))
            await flow.sleep(3600)

        @app.handler("edits", types="edited")
        def edited(_):
            return [edri.Start(index, **options)] * 2

        with testing.Cluster(app) as cluster:
            cluster.client.start(index, **options)
            cluster.client.start(index, **options)
            cluster.client.append("edits", edri.Event("edited"))
            cluster.sleep(5 * 3600)
            self.assertEqual((len(effect_ids), len(set(effect_ids))), (4, 4))
            for wrong in {"id": ""}, {"signal": None}, {"conflict": "fail"}, {"reuse": "never"}, {"cause": "c"}:
                self.assertRaisesRegex(ValueError, "pass_signal", cluster.client.start, index, **{**options, **wrong})
