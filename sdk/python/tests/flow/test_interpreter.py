"""What the SDK reads from the interpreter, in current runs and in older runs."""

import gc
import re
import sys
import unittest
from pathlib import Path
from unittest.mock import patch

import edri
from edri import flow
from edri._internal.runtime.interpreter_bytecode import cleanup_lines
from playing import Player, brief

work = edri.App().step("work")(lambda name: None)

BLOCKS = """
async def code():
    try:
        await f()
    except A:
        await f()
    except B as error:
        await f()  # cleanup
        try:
            await f()  # cleanup
        except C:
            await f()  # cleanup
        async with lock:
            raise D(
                await f()  # cleanup
            ) from error
    except F:
        try:
            await f()  # cleanup
            raise D
        except C:
            await f()
    except C:
        await f()
        assert f(), "no raise"
    except:
        for _ in f():
            await f()  # cleanup
            if f():
                raise D
        await f()
    try:
        await f()
    except A:
        await f()
    raise D
"""


async def offers():
    try:
        yield
    finally:
        await work("release")


class Cycle:
    def __init__(self, generator):
        self.cycle, self.generator = self, generator

    def items(self):
        return self.generator


class Interpreter(unittest.TestCase):
    def start(self, code, rules):
        self.player = Player(code)
        self.addCleanup(self.player.close)
        return self.player.turn(start=self.player.begin(rules=rules))

    def steps(self, commands):
        return [text[5:] for text in brief(commands) if text.startswith("work ")]

    def test_an_except_that_ends_in_any_raise_is_cleanup(self):
        async def named():
            try:
                await work("ship")
            except edri.Failure as error:
                await work("refund")
                raise error  # noqa: TRY201

        def another():
            try:
                work("ship").get()
            except edri.Failure:
                work("refund").get()
                raise edri.Failure("not shipped", "") from None

        for code in named, another:
            for rules, want in (5, []), (7, ["refund"]):
                self.start(code, rules)
                self.player.cancel()
                self.assertEqual(self.steps(self.player.news(1, error="lost")), want)

    def test_a_raise_protects_only_its_own_block(self):
        grouped = BLOCKS.replace("except:", "except E:").replace("except", "except*")
        for source in [BLOCKS, grouped] if sys.version_info >= (3, 11) else [BLOCKS]:
            depths = cleanup_lines(compile(source, "", "exec").co_consts[0], True)
            waits = {number: line.count("cleanup") for number, line in enumerate(source.splitlines(), 1) if "await" in line}
            self.assertEqual({number: depths[number] for number in waits}, waits)

    def test_the_collector_does_not_decide_when_a_generator_is_closed(self):
        def turns(rules, holds, collects):
            async def code():
                feeds = [Cycle(offers())]
                async for _ in (feeds[0] if holds else feeds.pop()).items():
                    break
                feeds.clear()
                if collects:
                    gc.collect()
                await work("pay")

            return [self.steps(self.start(code, rules)), self.steps(self.player.news(1))]

        gc.disable()
        self.addCleanup(gc.enable)
        early, late = [["pay", "release"], []], [["pay"], ["release"]]
        for rules, holds, want in (5, True, [late, early]), (7, True, [late, late]), (7, False, [early, early]):
            self.assertEqual([turns(rules, holds, collects) for collects in (False, True)], want)

    def test_a_loop_closes_its_own_generator_without_a_collection(self):
        class Feed:
            async def __aiter__(self):
                async for offer in offers():
                    yield offer

        async def code():
            feed = Feed()
            async for _ in feed:
                break
            await work("pay")

        with patch("gc.collect", None):
            self.assertEqual(self.steps(self.start(code, 7)), ["pay", "release"])

    def test_the_collector_starts_no_step(self):
        class Lock:
            def __del__(self):
                work("unlock")

        async def code():
            Cycle(Lock())
            gc.collect()

        for rules, want in (5, ["unlock"]), (7, []):
            errors = []
            with patch("sys.unraisablehook", errors.append):
                self.assertEqual(self.steps(self.start(code, rules)), want)
            self.assertEqual(any("garbage collector" in str(error.exc_value) for error in errors), not want)

    def test_a_compensation_gets_its_arguments_as_they_were_registered(self):
        async def code():
            seats = [1]
            flow.compensate(work, name=seats)
            seats[0] = 2
            raise edri.Failure("sold out", "")

        for rules, want in (5, "[2]"), (7, "[1]"):
            with patch("edri._internal.workflows.compensations_stored.warn_here") as warn:
                self.assertEqual(self.steps(self.start(code, rules)), [want])
            self.assertEqual(warn.called, rules == 5)

    def test_workflows_refuse_an_interpreter_that_reads_otherwise(self):
        for name, changed, message in (
            ("sys.implementation.name", "graalpy", "on graalpy: .* CPython"),
            ("edri._internal.runtime.interpreter_bytecode._MATCHES", (), "self-test .depths of cleanup code"),
            ("sys.getrefcount", lambda _: 1, "self-test .generators"),
            ("asyncio.tasks._wait", lambda futures: None, "self-test .*variable fs"),
        ):
            cleanup_lines.cache_clear()
            with patch(name, changed):
                self.assertRaisesRegex(RuntimeError, message, Player, lambda: None)
                edri.Client().close()

    def test_no_other_module_reads_frames_or_bytecode(self):
        reads = r"""[."](f|tb|co|cr|ag|gi)_[a-z]+\b|__code__|_getframe|current_?frame|getrefcount|get_refer|(import|from) (dis|opcode)\b"""
        readers = {file.stem for file in Path(edri.__file__).parent.rglob("*.py") if re.search(reads, file.read_text())}
        readers.remove("code_digest")  # no replay depends on it: a new digest only rebuilds a decider's snapshots
        self.assertEqual(readers, {"interpreter" + part for part in ("", "_bytecode", "_check", "_stored")})
