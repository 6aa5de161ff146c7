"""Values on their way through a cluster, and in replays. These tests need the program edri in EDRI_BINARY."""

import os
import subprocess
import sys
import tempfile
import unittest
from decimal import Decimal
from pathlib import Path

import edri
import shop
from edri import flow, testing
from shop import Declined, Fraud, app


@app.step()
def show(data: bytes, names: dict[int, str], *declined: Declined, **prices: Decimal) -> bytes:
    return data + f" {names} {declined} {prices}".encode()


@app.workflow()
async def shows(data: bytes) -> bytes:
    return await show(data, {1: "a"}, Declined("x"), tea=await flow.receive("price", Decimal))


@app.step(retry=edri.RetryPolicy(attempts=1))
def judge() -> Declined:
    return Fraud("stolen", 9)


@app.workflow()
async def judges() -> None:
    await judge()


@app.workflow()
async def reports() -> None:
    await flow.sleep(1)
    await shop.report(Fraud("stolen", 9))


charges = []


@app.step()
def pay() -> Declined:
    charges.append(edri.attempt().effect_id)
    return Fraud("stolen", 9) if len(charges) == 1 else Declined("mended")


@app.workflow()
async def pays() -> Declined:
    return await pay()


def command(*args, **env):
    done = subprocess.run(
        [os.environ["EDRI_BINARY"], "workflow", *args], env={**os.environ, **env}, capture_output=True, check=False
    )
    assert done.returncode == 0, done
    return done.stdout


class Arrival(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = testing.Cluster(app).__enter__()
        cls.addClassCleanup(cls.cluster.__exit__)
        cls.client = cls.cluster.client

    def replays(self, history, **env):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "run.jsonl").write_bytes(history)
            with testing.Cluster(app) as empty:
                out = command("check", "--dir", folder, "--", sys.executable, shop.__file__, EDRI_URL=empty.url, **env)
            self.assertIn(b"1 run", out)

    def test_results_arrive(self):
        got = self.cluster.result(self.client.start(shop.fulfil))
        self.assertEqual(got, "Declined(reason='no funds') Invoice(total=70) 2.50")

    def test_arguments_and_signals_arrive(self):
        got = self.cluster.result(self.client.start(shows, b"\xff", signal=("price", Decimal("1.10"))))
        self.assertEqual(got, b"\xff {1: 'a'} (Declined(reason='x'),) {'tea': Decimal('1.10')}")

    def test_a_step_fails_if_its_result_would_change(self):
        run = self.client.start(judges)
        with self.assertRaisesRegex(edri.RunFailed, "result of step judge: Fraud would arrive as Declined"):
            self.cluster.result(run)
        self.assertRaisesRegex(edri.Error, "may have taken effect", self.client.retry, run)

    def test_a_step_that_used_its_effect_id_pauses_the_run_instead(self):
        run = self.client.start(pays)
        self.assertRaisesRegex(edri.Error, "paused.*Fraud would arrive", self.cluster.result, run)
        self.client.retry(run)
        self.assertEqual((self.cluster.result(run), len(set(charges))), (Declined("mended"), 1))

    def test_a_resume_does_not_send_a_refused_value(self):
        run = self.client.start(reports)
        for _ in range(2):
            with self.assertRaisesRegex(edri.Error, "argument declined of step report: Fraud"):
                self.cluster.result(run)
            self.client.signal(run, "meanwhile")
            command("resume", run.id, EDRI_URL=self.cluster.url)

    def test_a_history_with_changed_values_replays(self):
        self.replays(Path(__file__).with_name("changed-values.jsonl").read_bytes())

    def test_a_history_with_caught_refusals_replays(self):
        self.replays(Path(__file__).with_name("refused-values.jsonl").read_bytes())

    def test_a_deploy_may_drop_the_annotation_that_caused_the_mark(self):
        run = self.client.start(shop.offer)
        self.cluster.sleep(1)
        self.client.signal(run, "go")
        self.assertEqual(self.cluster.result(run), "2.50 2.50")
        history = command("history", run.id, "-o", "jsonl", EDRI_URL=self.cluster.url)
        self.assertEqual(history.count(b"edri.values"), 1)
        self.replays(history, SHOP_FLOATS="1")
