"""Large inputs of steps. EDRI_BINARY names the command edri."""

import json
import unittest
from pathlib import Path
from unittest.mock import Mock

import edri
from edri import testing
from edri._internal.values.input_digest import input_digest, size_at_host
from edri._internal.workflows.large_inputs import input_field
from playing import Player

MIB = 1 << 20
app = edri.App()


@app.step()
def measure(text: str) -> int:
    if edri.attempt().number == 1:
        raise edri.Failure("not_yet")
    return len(text)


@app.workflow()
async def large(size: int):
    try:
        return await measure("x" * size)
    except edri.Failure as failure:
        return str(failure)


@app.step()
def identify(value):
    return edri.attempt().effect_id


@app.workflow()
async def identified():
    value = {"zz": [1.0, 1e30, -0.5, None, True], "<é\u2028\n": {"b": "😀" * 70_000, "aa": []}}
    return await identify.with_(record_input=edri.flow.info().memo)(value)  # a recorded input goes to the host


class Inputs(unittest.TestCase):
    def play(self, size, **turn):
        self.player = Player(large.function)
        self.addCleanup(self.player.close)
        return self.player.turn(start=self.player.begin(size, rules=5), **turn)

    def test_digests_equal_the_digests_of_go(self):
        for case in json.loads((Path(__file__).resolve().parents[3] / "conformance" / "digests.json").read_text()):
            got = {**input_digest(case["name"], case["input"]), "bytes": size_at_host(case["input"])}
            self.assertEqual(got, {key: case[key] for key in got}, case["input"][:100])

    def test_inputs_survive_a_retry_and_keep_their_effect_ids(self):
        with testing.Cluster(app) as cluster:
            for size in 100_000, 3 * MIB:
                self.assertEqual(cluster.result(cluster.client.start(large, size)), size)
            kept, sent = (cluster.result(cluster.client.start(identified, cause="c", memo=m)) for m in (False, True))
            self.assertEqual(kept, sent)

    def test_old_runs_keep_the_old_limit(self):
        marked = {"replay": True, "marks": {"edri.inputs": 1}}
        self.assertEqual([c["op"] for c in self.play(3 * MIB, **marked)], ["version", "step"])
        self.assertIn("exceeds 1 MiB", self.play(3 * MIB, replay=True)[0]["value"])

    def test_the_mark_is_needed_from_the_first_byte_that_the_host_refuses(self):
        largest = 1_044_480 - len('{"text":""}')
        self.assertEqual([c["op"] for c in self.play(largest)], ["step"])
        self.assertEqual([c["op"] for c in self.play(largest + 1)], ["version", "step"])
        self.assertNotIn("digest", list(self.play(largest + 1, replay=True)[0]))

    def test_an_input_above_the_limit_is_not_kept(self):
        copy = Mock()
        self.assertEqual(input_field(copy, "measure", "1" * (64 * MIB + 1), False), ('"digest":{"bytes":67108865}', None))

    def test_an_input_is_freed_when_neither_the_copy_nor_the_host_needs_it(self):
        for end in lambda: self.player.news(1, 7), lambda: self.player.close():
            ref = self.play(100_000)[0]["digest"]["ref"]
            inputs = self.player.wire.inputs
            inputs.hold(ref)
            inputs.hold(ref)
            end()
            inputs.release(ref)
            self.assertTrue(inputs.find(ref))
            inputs.release(ref)
            self.assertTrue(inputs.find(ref) is None)
