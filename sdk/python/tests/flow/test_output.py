"""The output of runs. EDRI_BINARY names the command edri."""

import asyncio
import logging
import threading
import unittest
import weakref
from contextlib import suppress
from unittest.mock import patch

import edri
from edri import flow, testing
from edri._internal.client.output_parts import Collector, is_output
from edri._internal.steps.output_writer import OutputSender

app = edri.App()
was_read = threading.Event()
attempts = {}
actions = {}
logging.getLogger("edri").addHandler(logging.NullHandler())


@app.step(retry=edri.RetryPolicy(initial=0.01))
def answer():
    attempt = edri.attempt()
    attempt.output(f"try {attempt.number}")
    if attempt.number == 1:
        was_read.wait(60)
        raise ConnectionError("the model hung up")
    attempt.output("end")


@app.step(retry=edri.RetryPolicy(attempts=1))
async def say(item):
    attempt = attempts[edri.attempt().run] = edri.attempt()
    with suppress(Exception):  # as a library does around its callbacks
        attempt.output(item)


@app.step()
def flood():
    for i in range(100):
        edri.attempt().output([i, "x" * 100_000])


@app.workflow()
async def job(step):
    await {"answer": answer, "flood": flood}[step]()


@app.workflow()
async def chat(items):
    await say(items[0] or await flow.receive("item"))
    if items[1:]:
        raise flow.ContinueAsNew(items[1:])


@app.step()
def recite(word):
    action = actions.get((edri.attempt().run, word))
    if action == "fail":
        raise edri.Failure("refused", word, final=True)
    if action != "be silent":
        edri.attempt().output(word)


@app.workflow()
async def poem(verses):
    for word in verses[0]:
        await recite(word)
    if verses[1:]:
        raise flow.ContinueAsNew(verses[1:])


@app.workflow()
async def polite_poem():
    try:
        await recite("a")
    except edri.Failure:
        await recite("sorry")
        raise


def shown(parts):
    calls = {}
    for part in parts:
        calls[part.call] = part.items if part.replaces else calls[part.call] + part.items
    return [item for items in calls.values() for item in items]


class Output(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = testing.Cluster(app).__enter__()
        cls.addClassCleanup(cls.cluster.__exit__)
        cls.client = cls.cluster.client

    def test_a_retry_replaces_the_half_answer_and_each_position_resumes(self):
        run = self.client.start(job, "answer")
        reading = self.client.output(run)
        parts = [next(reading)]
        self.assertEqual((parts[0].step, parts[0].items, parts[0].done), ("answer", ["try 1"], False))
        was_read.set()
        self.cluster.result(run)
        parts += reading
        self.assertEqual(shown(parts), ["try 2", "end"])
        self.assertTrue(parts[-1].done)
        for i, part in enumerate(parts):
            self.assertEqual(list(self.client.output(run.id, after=part.position)), parts[i + 1 :])
        for after, code in (f"{run.number}/gone/0", "compacted"), ("nonsense", "invalid"):
            with self.assertRaises(edri.Error) as caught:
                list(self.client.output(run, after=after))
            self.assertEqual(caught.exception.code, code)

    def test_both_clients_follow_a_run_that_continues_as_new(self):
        async def read_async(run):
            async with edri.AsyncClient(self.cluster.url) as client:
                return [reply(run, part) async for part in client.output(run)]

        def reply(run, part):
            if part.items and part.items[0] < 3:
                self.client.signal(run.id, "item", part.items[0] + 1)
            return part

        run = self.client.start(chat, [1, None, None])
        self.assertEqual(shown(reply(run, part) for part in self.client.output(run)), [1, 2, 3])
        self.assertEqual(shown(asyncio.run(read_async(self.client.start(chat, [1, None, None])))), [1, 2, 3])

    def test_a_reset_removes_the_output_of_a_step_that_is_now_silent(self):
        run = self.client.start(poem, ["a", "bcd"])
        self.cluster.result(run)
        actions[run.id, "c"] = "be silent"
        self.cluster.result(self.client.reset(run.id, seq=2))
        self.assertEqual(shown(self.client.output(run.id)), list("abd"))

    def test_a_retried_chain_keeps_the_output_of_its_earlier_runs(self):
        actions["chain", "c"] = "fail"
        self.assertRaises(edri.RunFailed, self.cluster.result, self.client.start(poem, ["a", "bc", "d"], id="chain"))
        del actions["chain", "c"]
        self.cluster.result(self.client.retry("chain"))
        self.assertEqual(shown(self.client.output("chain")), list("abcd"))

    def test_a_retry_removes_the_output_of_a_cleanup(self):
        actions["polite", "a"] = "fail"
        self.assertRaises(edri.RunFailed, self.cluster.result, self.client.start(polite_poem, id="polite"))
        del actions["polite", "a"]
        self.cluster.result(self.client.retry("polite", repeat=["recite"]))
        self.assertEqual(shown(self.client.output("polite")), ["a"])

    def test_runs_that_reuse_an_id_have_their_own_output(self):
        first = self.client.start(chat, ["first"])
        self.cluster.result(first)
        self.cluster.result(self.client.start(chat, ["second"], id=first.id))
        self.client.append("output/" + first.id, edri.Event("output.part", {"origin": "another program"}))
        self.assertEqual(shown(self.client.output(first)), ["first"])
        self.assertEqual(shown(self.client.output(first.id)), ["second"])
        self.assertRaisesRegex(RuntimeError, "has ended", attempts[first.id].output, "late")

    def test_a_frozen_worker_that_wins_has_all_its_items_shown(self):
        run = self.client.start(poem, [[]])
        self.cluster.result(run)
        for attempt, index, items in ("a", 0, ["a1"]), ("b", 0, ["b1"]), ("a", 1, ["a2"]), ("b", 1, ["b2"]), ("a", 2, None), ("c", 0, ["c1"]):
            event = written(attempt, index, items, run=str(run.number))
            self.client.append("output/" + run.id, edri.Event(event.type, event.data))
        self.assertEqual(shown(self.client.output(run)), ["a1", "a2"])

    def test_a_fast_writer_loses_nothing(self):
        self.assertEqual([i for i, _ in shown(self.client.output(self.client.start(job, "flood")))], list(range(100)))

    def test_a_step_fails_if_its_output_is_not_stored(self):
        with self.assertRaisesRegex(edri.RunFailed, "256 KiB"):
            self.cluster.result(self.client.start(chat, ["x" * 300_000]))
        with patch("edri._internal.steps.output_writer._MAX_PENDING_BYTES", -1), self.assertRaisesRegex(edri.RunFailed, "more slowly"):
            self.cluster.result(self.client.start(chat, ["too fast"]))
        with patch.object(OutputSender, "append", side_effect=edri.Error("denied", "no permission")):
            run = self.client.start(chat, ["lost"])
            self.assertRaisesRegex(edri.RunFailed, "output of step say.*no permission", self.cluster.result, run)
        self.assertEqual(list(self.client.output(run)), [])


def written(attempt, index, items=None, run="1", call="1/1", history=((1, 5),)):
    data = {"origin": {"run": run, "call": call, "history": history}, "try": attempt, "index": index, "items": items}
    fields = {"id": f"{attempt}/{index}", "source": "/output", "stream": "output/r", "attributes": {}}
    event = edri.Recorded(type="output.part" if items else "output.done", data=data, revision=1, position=1, stamp=None, **fields)
    assert is_output(event)
    return event


def collected(*events, discarded=()):
    collector = Collector("")
    return shown(part for event in events for part in collector.take(event, discarded))


class Collecting(unittest.TestCase):
    def test_a_frozen_worker_does_not_mix_with_its_successor(self):
        mixed = written("a", 0, ["a1"]), written("b", 0, ["b1"]), written("a", 1, ["a2"]), written("b", 1, ["b2"])
        self.assertEqual(collected(*mixed, mixed[-1]), ["b1", "b2"])

    def test_the_items_of_an_unfinished_call_are_not_kept(self):
        collector, item = Collector(""), threading.Event()
        self.assertEqual(shown(collector.take(written("a", 0, [item]), ())), [item])
        reference = weakref.ref(item)
        del item
        self.assertIsNone(reference())

    def test_a_reset_withdraws_the_calls_that_it_undoes(self):
        kept, undone = written("a", 0, ["kept"]), written("b", 0, ["undone"], call="1/2", history=[(1, 8)])
        new = written("c", 0, ["new"], run="2", call="1/3", history=[(1, 6), (10, 11)])
        kept_done, undone_done = written("a", 1), written("b", 1, call="1/2", history=[(1, 8)])
        self.assertEqual(collected(kept, kept_done, undone, undone_done, new, undone, discarded=[(7, 9)]), ["kept", "new"])
        self.assertEqual(collected(kept, new, discarded=[(7, 9)]), ["new"])  # A call without a result loses its output too.

    def test_missing_items_are_an_error(self):
        self.assertRaisesRegex(edri.Error, "lost items", collected, written("a", 1, ["a2"]))
