"""Runs that live for years, on virtual time. EDRI_BINARY names the command edri."""

import unittest

import edri
from edri import flow, testing

MONTH = 30 * 24 * 3600
app = edri.App()


@app.workflow()
async def monthly(left: int) -> str:
    await flow.sleep(MONTH)
    if left < 0:
        raise edri.Failure("declined", "the card has expired")
    if left > 0:
        raise flow.ContinueAsNew(left - 1)
    return "over"


@app.step()
def render(size: int) -> str:
    return "x" * size


@app.workflow()
async def report(size: int) -> int:
    return len(await render(size))


@app.workflow()
async def padding(size: int) -> str:
    return "x" * size


class Years(unittest.TestCase):
    def test_a_result_outlives_the_retention_of_its_run(self) -> None:
        with testing.Cluster(app) as cluster:
            completes, fails = cluster.client.start(monthly, 36), cluster.client.start(monthly, -1)
            cluster.sleep(38 * MONTH)
            self.assertEqual(list(cluster.client.runs()), [])
            self.assertEqual(cluster.result(completes), "over")
            with self.assertRaisesRegex(edri.RunFailed, "the card has expired"):
                cluster.result(fails)

    def test_the_error_of_a_large_result_names_blobs(self) -> None:
        with testing.Cluster(app) as cluster:
            for size in 2 << 20, 9 << 20:  # the host refuses the first, and the SDK the second
                with self.assertRaisesRegex(edri.Error, "as a blob.*docs/guides/blobs.md"):
                    cluster.result(cluster.client.start(report, size))
            with self.assertRaisesRegex(edri.RunFailed, "as a blob"):
                cluster.result(cluster.client.start(padding, 2 << 20))
