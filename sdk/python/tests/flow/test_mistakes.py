"""A mistake in a step fails that step, and the worker goes on. EDRI_BINARY names the command edri."""

import asyncio
import sys
import unittest
from dataclasses import dataclass, field

import edri
from edri import testing

app = edri.App()


@dataclass
class Declined(edri.Failure):  # its __init__ does not call that of Failure
    code: int


class ApiError(Exception):
    def __getattr__(self, name):
        return self.args[0][name]


class Listed(ApiError):
    pass


@dataclass
class Unfinished:
    total: int = field(init=False)


async def leave():
    sys.exit("no such file")


@app.step(retry=edri.RetryPolicy(attempts=2), raises=[Listed])
async def work(mistake: str) -> str:
    if edri.attempt().number > 1:
        return "retried"
    if mistake == "exit":
        await asyncio.gather(leave())
    raise {
        "subclass": Declined(402),
        "getattr": ApiError({}),
        "listed": Listed({}),
        "details": edri.Failure("sold out", details=Unfinished(), final=True),
    }[mistake]


@app.workflow()
async def job(mistake: str) -> str:
    try:
        return await work(mistake)
    except edri.Failure as failure:
        return str(failure)


class Mistakes(unittest.TestCase):
    def expect(self, **outcomes):
        with testing.Cluster(app) as cluster:
            for mistake, outcome in outcomes.items():
                self.assertRegex(cluster.result(cluster.client.start(job, mistake)), outcome)

    def test_an_exit_in_a_task_fails_the_attempt(self):
        self.expect(exit="retried")

    def test_an_exception_that_cannot_be_read_fails_the_attempt(self):
        self.expect(
            subclass="retried",
            getattr="retried",
            listed="^Listed: .*KeyError",
            details="^sold out: .*without its details.*total",
        )

    def test_a_retry_policy_that_drops_limits_causes_warnings(self):
        @edri.App().step(retry=edri.RetryPolicy(attempts=5, non_retryable=["Declined"]))
        def pay() -> None: ...

        with self.assertLogs("edri") as logs:
            pay.with_(retry=edri.RetryPolicy(initial=20))
        self.assertRegex(" ".join(logs.output), "its attempts .* its non_retryable ")
