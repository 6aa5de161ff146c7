"""What a cancel or a failure does to cleanup code, and to other tasks."""

import asyncio
import sys
import unittest
from contextlib import AsyncExitStack, suppress

import edri
from edri import flow
from playing import Player, brief

work = edri.App().step("work")(lambda name: None)
MARK = "version edri.cleanup"
needs_groups = unittest.skipIf(sys.version_info < (3, 11), "has no TaskGroup")


async def by_finally():
    try:
        await work("a")
    finally:
        await work("unlock")
    await work("never")


class Cleanup(unittest.TestCase):
    def start(self, code, *want, rules=5):
        player = Player(code)
        self.addCleanup(player.close)
        self.expect(player.turn(start=player.begin(rules=rules)), *want)
        return player

    def expect(self, commands, *want):
        self.assertEqual(brief(commands), list(want), commands)

    def test_cleanup_runs_after_a_step_has_outlasted_a_cancel(self):
        async def by_exit():
            async with AsyncExitStack() as stack:
                stack.push_async_callback(work, "unlock")
                await work("a")
            await work("never")

        def not_async():
            try:
                work("a").get()
            finally:
                work("unlock").get()
            work("never").get()

        for code in by_finally, by_exit, not_async:
            with self.subTest(code.__name__):
                p = self.start(code, "work a")
                self.expect(p.cancel(), "cancel 1")
                self.expect(p.news(1), "work unlock", MARK)
                self.expect(p.news(2), "fail edri.canceled")

    def test_an_except_is_cleanup_if_it_raises_again(self):
        async def code():
            try:
                await work("a")
            except edri.Failure:
                await work("unlock")
                raise

        async def falls_back():
            try:
                await code()
            except edri.Failure:
                await work("never")
            except BaseException:
                await work("never")
                raise

        p = self.start(falls_back, "work a")
        p.cancel()
        self.expect(p.news(1, error="broken"), "work unlock", MARK)
        self.expect(p.news(2), "fail edri.canceled")

    def test_a_run_with_older_rules_or_without_the_mark_acts_as_before(self):
        for rules, replay in (0, False), (5, True):
            p = self.start(by_finally, "work a", rules=rules)
            p.cancel()
            self.expect(p.turn(news=[{"seq": 1}], replay=replay), "fail edri.canceled")

    def test_a_timeout_inside_protected_code_works_and_keeps_the_cancel(self):
        async def code():
            with flow.without_cancel():
                with suppress(asyncio.TimeoutError):
                    await asyncio.wait_for(work("slow"), 5)
                await flow.receive("go")
            await work("never")

        p = self.start(code, "work slow", "timer 5000")
        self.expect(p.cancel())
        self.expect(p.news(2), "cancel 1")
        self.expect(p.news(1, error="edri.canceled"))
        self.expect(p.signal("go"), "take go", "fail edri.canceled")

    def test_a_failure_leaves_a_child_to_its_close_policy(self):
        async def branch():
            try:
                await flow.child("c", 1, on_close="abandon")
            finally:
                await work("unlock")

        async def code():
            await asyncio.gather(work("a"), branch())

        p = self.start(code, "work a", "child c 1")
        self.expect(p.news(1, error="full"), MARK, "work unlock")
        self.expect(p.news(3), "fail full")

    def test_an_endless_task_holds_a_failed_run_for_a_minute(self):
        async def renew():
            with flow.without_cancel():
                while True:
                    await asyncio.sleep(7)

        async def code():
            await asyncio.gather(work("a"), renew())

        p = self.start(code, "work a", "timer 7000")
        self.expect(p.news(1, error="full"), MARK, "timer 60000")
        self.expect(p.news(2), "timer 7000")
        self.expect(p.news(3), "fail full")

    def test_tasks_clean_up_if_a_canceled_function_returns(self):
        async def code():
            with suppress(asyncio.CancelledError):
                await asyncio.gather(by_finally(), flow.receive("never"))

        p = self.start(code, "work a")
        self.expect(p.cancel(), "cancel 1", MARK)
        self.expect(p.news(1), "work unlock")
        self.expect(p.news(2), "return None")

    def test_a_cancel_in_the_moment_of_a_result_keeps_the_result(self):
        async def code():
            step, task = work("a"), asyncio.current_task()
            step.add_done_callback(lambda _: task.cancel())
            flow.compensate(work, await step)
            await work("never")

        self.expect(self.start(code, "work a").news(1, "refund"), MARK, "undo", "work refund")

    def test_a_failure_in_a_canceled_gather_does_not_swallow_the_cancel(self):
        async def code():
            with suppress(edri.Failure):
                await asyncio.gather(work("a"), work("b"))
            await work("never")

        p = self.start(code, "work a", "work b")
        self.expect(p.cancel(), "cancel 1", "cancel 2")
        self.expect(p.news(1, error="broken"), MARK, "fail edri.canceled")

    def test_a_cancel_reaches_an_older_task_that_cleanup_code_awaits(self):
        async def code():
            task = asyncio.create_task(asyncio.sleep(1))
            try:
                return 1
            finally:
                await task

        self.expect(self.start(code, "timer 1000").cancel(), "cancel 1", "fail edri.canceled")

    def test_create_task_takes_steps_and_waits(self):
        async def code():
            step, signal = asyncio.create_task(work("a"), name="n"), asyncio.create_task(flow.receive("go"))
            return [await step, step.get_name(), signal.result()]

        p = self.start(code, "work a")
        self.expect(p.signal("go", 2), "take go")
        self.expect(p.news(1, 1), "return [1, 'n', 2]")

    @needs_groups
    def test_a_group_takes_steps(self):
        async def code():
            async with asyncio.TaskGroup() as group:
                group.create_task(work("a"))
                group.create_task(work("b"))

        p = self.start(code, "work a", "work b")
        self.expect(p.news(1, error="full"), "cancel 2")
        self.expect(p.news(2, error="edri.canceled"), "fail full")
