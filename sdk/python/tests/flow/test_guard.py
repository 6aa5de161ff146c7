"""The guard sees all code that a turn calls, although it rests between turns."""

import asyncio
import sys
import time
import unittest
from dataclasses import dataclass

import edri
from edri import flow
from edri._internal.workflows import guard as _guard
from playing import Player

app = edri.App()


@dataclass
class Stamped:
    def __post_init__(self):
        time.time()


@app.step()
def fetch(): ...


@app.step()
def stamped() -> Stamped: ...


class Guard(unittest.TestCase):
    def play(self, function):
        player = Player(function)
        self.addCleanup(player.close)
        return player

    def is_refused(self, commands):
        self.assertIn("reads the clock", commands[-1].get("message", ""), commands)

    def test_the_constructor_of_the_input(self):
        async def code(_: Stamped): ...

        self.is_refused(self.play(code).start({}))

    def test_a_library_that_reads_the_clock_belongs_in_a_step(self):
        request = compile("time.time()", "site-packages/http_client.py", "eval")

        async def code():
            eval(request)

        self.assertIn("call the library in a step", self.play(code).start()[-1]["message"])

    def test_a_refused_thread_is_logged_even_if_a_library_catches_the_error(self):
        async def code():
            await asyncio.gather(asyncio.to_thread(print), return_exceptions=True)

        with self.assertLogs("edri", "ERROR") as logs:
            self.play(code).start()
        self.assertIn("cannot use threads", logs.output[0])

    def test_each_way_into_a_later_turn(self):
        async def after_a_step():
            for call in dict, time.time:  # one call site, which is harmless at first
                call()
                await fetch()

        def without_async():
            fetch().get()
            time.time()

        async def constructor():
            await stamped()

        async def callback():
            asyncio.get_running_loop().call_later(1, lambda: time.time())
            await fetch()

        async def condition():
            step = fetch()
            await flow.until(lambda: step.done() and time.time())

        for code in after_a_step, without_async, constructor, callback, condition:
            player = self.play(code)
            for _ in range(2):  # Python removes a profile function that has raised
                with self.subTest(code.__name__):
                    player.start()
                    player.look("query", "none")
                    self.is_refused(player.news(1, {}))

    def test_signals_updates_and_cancels(self):
        async def code():
            flow.on_update("u", lambda: time.time())
            try:
                await flow.receive("s")
            finally:
                time.time()

        player = self.play(code)
        for turn in {"signals": [{"name": "s"}]}, {"news": [{"update": {"id": "1", "name": "u"}}]}, {"news": [{"cancel": {}}]}:
            player.start()
            self.is_refused(player.turn(**turn))

    def test_it_watches_queries_and_dropped_code_but_no_write(self):
        seen = []

        def note(where):
            seen.append((where, sys.getprofile() is _guard._profile))

        async def code():
            flow.on_query("q", lambda: note("query"))
            try:
                await fetch()
            finally:
                note("drop")

        player = Player(code)
        put = player.wire.outbox.put
        player.wire.outbox.put = lambda line: note("write") or put(line)
        player.start()
        player.look("query", "q")
        player.close()
        self.assertEqual(seen, [("write", False), ("query", True), ("write", False), ("drop", True)])
