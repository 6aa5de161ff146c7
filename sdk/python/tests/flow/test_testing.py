"""edri.testing, with the example. EDRI_BINARY names the command edri."""

import asyncio
import importlib.util
import itertools
import json
import os
import subprocess
import sys
import tempfile
import unittest
import venv
from datetime import timedelta
from pathlib import Path

import edri
import queued
from edri import flow, testing

SDK = Path(__file__).resolve().parents[2]
sys.path.append(str(SDK / "examples"))
import documents

DAY = 24 * 3600
app = edri.App()
counter = itertools.count()


@app.step()
def bill(month: int) -> int:
    return month


@app.workflow()
async def subscription(months: int) -> int:
    total = 0
    for month in range(months):
        await asyncio.sleep(30 * DAY)
        total += await bill(month)
    return total


@app.workflow()
async def unsteady():
    await (bill(1) if next(counter) == 0 else flow.sleep(1))
    await bill(2)


@app.workflow()
async def options(_):
    child = flow.child(described, id="kid", memo={"m": 1}, delay=DAY, timeout=3 * DAY, reuse="if_failed")
    event = await flow.next_event("paid", stream_prefix="pay/", after=flow.info().position)
    return [await child, event.stream, event.data]


@app.workflow(description="describes itself", retention=DAY, retention_count=5)
def described():
    info = flow.info()
    return [info.id, info.parent.partition("/")[0], info.memo]


@app.step(retry=edri.RetryPolicy(initial=3600), total_timeout=DAY, queue_timeout=3600)
def hopeless():
    raise edri.Failure("down")


@app.step()
def oversized(what):
    if what == "heartbeat":
        edri.attempt().heartbeat("x" * 70_000)
    return object() if what == "object" else "x" * (9 << 20)


@app.workflow()
async def failures():
    outcomes = await asyncio.gather(hopeless(), *map(oversized, ["heartbeat", "object"]), return_exceptions=True)
    return [failure.type for failure in outcomes]


@app.workflow()
async def overflows():
    await asyncio.gather(oversized("text"), return_exceptions=True)


@app.workflow(crash_fails=True)
async def crashes():
    raise KeyError("a bug")


@app.workflow()
async def clicks():
    seen = [await flow.receive("click")]
    while flow.pending("click"):
        seen.append(await flow.receive("click"))
    return seen


class Testing(unittest.TestCase):
    def test_a_year_passes_at_once(self):
        with testing.Cluster(app, steps={bill: lambda month: 10 * month}) as cluster:
            began = cluster.now()
            self.assertEqual(cluster.result(cluster.client.start(subscription, 12)), 660)
            self.assertGreaterEqual(cluster.now() - began, timedelta(days=360))
        self.assertEqual(testing.execute(app, subscription, 3), 3)

    def test_code_that_is_not_deterministic_shows_at_once(self):
        with self.assertRaisesRegex(edri.Error, "test_testing.py:[0-9]+"):
            testing.execute(app, unsteady)

    def test_options_of_children_and_events_reach_the_host(self):
        with testing.Cluster(app) as cluster:
            run = cluster.client.start(options, id="parent")
            cluster.client.append("other/1", edri.Event("paid", 1))
            cluster.client.append("pay/1", edri.Event("paid", 2))
            self.assertEqual(cluster.result(run), [["kid", "parent", {"m": 1}], "pay/1", 2])

    def test_runs_and_steps_wait_in_queues(self):
        with testing.Cluster(queued.app) as cluster:
            client = cluster.client
            self.assertEqual(cluster.result(client.start(queued.import_file, "a")), "charged a")
            client.pause_queue("bank")
            runs = [client.start(queued.import_file, "b", attributes={"customer": "b"}) for _ in range(2)]
            cluster.sleep(60)
            imports, bank = client.describe_queue("imports"), client.describe_queue("bank")
            self.assertEqual([(k.key, k.held, k.waiting) for k in imports.keys], [("b", 1, 1)])
            self.assertEqual([(k.key, k.waiting) for k in bank.keys if k.waiting], [("b", 1)])
            client.pause_queue("bank", False)
            self.assertEqual([cluster.result(run) for run in runs], ["charged b"] * 2)

    def test_the_block_of_the_queues_page_is_that_code(self):
        block = (SDK.parents[1] / "docs" / "guides/workflows/queues.md").read_text().split("```python\n")[1].partition("```")[0]
        self.assertIn(block, Path(queued.__file__).read_text())

    def test_runs_and_steps_talk_to_other_runs(self):
        with testing.Cluster(queued.app) as cluster:
            self.assertEqual(cluster.result(cluster.client.start(queued.talks)), [True, "edri.not_found", []])
            self.assertEqual(cluster.result(edri.Run("other")), ["start", "code", "step"])
            self.assertEqual(cluster.result(edri.Run("by-step")), [])
            cluster.sleep(DAY)
            self.assertEqual([event.data for event in cluster.client.read("reminders")], ["step", "code"])

    def test_limits_of_steps_and_crash_fails(self):
        with testing.Cluster(app) as cluster:
            types = cluster.result(cluster.client.start(failures))
            self.assertEqual(types, ["edri.timeout", "edri.too_large", "edri.invalid"])
            self.assertRaisesRegex(edri.Error, "paused.*edri.too_large", cluster.result, cluster.client.start(overflows))
            with self.assertRaisesRegex(edri.RunFailed, "KeyError"):
                cluster.result(cluster.client.start(crashes))

    def test_a_deeply_nested_value_passes_through(self):
        nested = json.loads("[" * 490 + "]" * 490)
        with testing.Cluster(app) as cluster:
            run = cluster.client.start(clicks, signal=("click", nested))
            self.assertEqual(cluster.result(run), [nested])

    def test_a_run_starts_before_its_first_worker(self):
        unserved = edri.App().workflow("unserved", attributes={"total": "number"}, retention=DAY)(lambda: None)
        with testing.Cluster(app) as cluster:
            run = cluster.client.start(unserved, attributes={"total": 7})
            self.assertEqual([found.run.id for found in cluster.client.runs("total = 7")], [run.id])

    @unittest.skipUnless(os.environ.get("EDRI_SOAK"), "packs a large file: run make soak")
    @unittest.skipUnless(importlib.util.find_spec("pip"), "needs pip, which is not installed")
    def test_the_binary_package_is_enough(self):
        with tempfile.TemporaryDirectory() as folder:
            venv.create(folder)
            python = os.path.join(folder, "bin", "python")
            target = "--prefix", folder, "--ignore-installed", "--no-index", "--no-build-isolation", "--quiet"
            subprocess.run([sys.executable, "-m", "pip", "install", *target, SDK / "binary"], check=True)
            code = "from test_testing import *; assert testing.execute(app, subscription, 3) == 3"
            environment = {**os.environ, "EDRI_BINARY": "", "PATH": ""}
            subprocess.run([python, "-c", code], cwd=Path(__file__).parent, env=environment, check=True)

    def test_the_example_discards_a_draft_that_nobody_approves(self):
        with testing.Cluster(documents.app) as cluster:
            run = cluster.client.start(documents.review, documents.Document("d", "Some words."))
            cluster.sleep(DAY)
            self.assertEqual(cluster.client.get("drafts/d").value, "Some words.")
            with self.assertRaises(edri.RunFailed) as failed:
                cluster.result(run)
            self.assertEqual(failed.exception.type, "edri.timeout")
            self.assertIsNone(cluster.client.get("drafts/d"))
