"""A canceled run that continues as new starts only its cleanup. EDRI_BINARY names the command edri."""

import asyncio
import unittest
from contextlib import nullcontext

import edri
from edri import flow
from playing import CURRENT_RULES, Player, brief, cluster_with_rules


class CanceledLoop(unittest.TestCase):
    def test_a_canceled_loop_starts_no_step(self) -> None:
        self.assertEqual(self.booked(5), [])
        self.assertEqual(self.booked(CURRENT_RULES), ["finally"] * 4 + ["protected"] * 4)  # each loop has two runs

    def booked(self, rules: int) -> list[str]:
        app = edri.App()
        lines: list[str] = []

        @app.step()
        def book(line: str) -> None:
            lines.append(line)

        async def branch() -> None:
            await book("branch")

        def charge() -> None:
            try:
                book("charge")
            finally:
                book("finally")
            with flow.without_cancel():
                book("protected")
            raise flow.ContinueAsNew

        @app.workflow()
        async def with_task() -> None:
            flow.branch(branch)
            charge()

        app.workflow("plain")(charge)
        with cluster_with_rules(app, rules) as cluster:
            for name in ["plain", "with_task"]:
                cluster.client.commit(edri.Start(name, id=name), edri.Cancel(name))
            cluster.sleep(600)
            self.assertEqual({info.status for info in cluster.client.runs()}, {"continued", "canceled"})
        return sorted(lines)

    def test_a_step_has_absorbed_the_cancel(self) -> None:
        app = edri.App()

        @app.step()
        def book(line: str) -> None: ...

        async def loop() -> None:
            try:
                await book("first")
                book("charge")
            except asyncio.CancelledError:
                book("cleanup")
            raise flow.ContinueAsNew

        player = Player(loop, app=app)
        self.addCleanup(player.close)
        for error, commands in [(None, ["book charge", "cancel 2", "continue None"]), ("edri.canceled", ["book cleanup", "grace"])]:
            player.turn(start=player.begin(rules=CURRENT_RULES))
            player.cancel()
            self.assertEqual(brief(player.news(1, error=error)), commands)

    def test_a_canceled_run_does_not_start_a_step_and_complete(self) -> None:
        app = edri.App()
        book = app.step("book")(lambda line: None)

        async def code(protects: bool) -> None:
            await book("first")
            with flow.without_cancel() if protects else nullcontext():
                book("charge")

        player = Player(code, app=app)
        self.addCleanup(player.close)
        for protects, replay, last in (False, False, "crash"), (False, True, "grace"), (True, False, "grace"):
            player.turn(start=player.begin(protects, rules=CURRENT_RULES))
            player.cancel()
            self.assertEqual(player.turn(news=[{"seq": 1}], replay=replay)[-1]["op"], last)
