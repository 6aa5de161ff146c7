"""A mistake in a step fails that step, and the worker goes on. EDRI_BINARY names the command edri."""

import asyncio
import sys
import unittest
from dataclasses import dataclass, field, replace

import edri
from edri import testing
from playing import Player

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

    def test_a_call_keeps_the_options_that_it_does_not_name(self):
        @edri.App().step(timeout=9, priority=1, retry=edri.RetryPolicy(attempts=5, max=60, non_retryable=["Declined"]))
        def pay() -> None: ...

        def retry(policy):
            options = pay.with_(retry=policy)._options["retry"]
            return [options.get(name) for name in ("attempts", "initialMs", "maxMs", "nonRetryable")]

        self.assertEqual(retry(edri.RetryPolicy(initial=20)), [5, 20_000, 60_000, ["Declined"]])
        self.assertEqual(retry(edri.RetryPolicy(None, non_retryable=())), [None, 1000, 60_000, []])
        self.assertEqual(retry(replace(edri.RetryPolicy(max=None), initial=2)), [5, 2000, None, ["Declined"]])
        self.assertNotIn("attempts", pay.with_(retry=edri.RetryPolicy(initial=20))._options["namedRetry"])
        self.assertNotIn("namedRetry", pay.with_(retry=edri.RetryPolicy(attempts=2))._options)
        self.assertEqual(pay.with_(timeout=None, retry=None, heartbeat=1)._options, {"priority": 1, "heartbeatMs": 1000})

    def test_a_call_must_say_whether_its_step_still_runs_at_most_once(self):
        once = edri.App().step("once", retry=edri.RetryPolicy(attempts=1))(lambda: None)
        player = Player(lambda: once.with_(retry=edri.RetryPolicy(initial=20))().get())
        self.addCleanup(player.close)
        self.assertIn("at most once", player.start()[-1]["message"])
        self.assertNotIn("attempts", player.start(replay=True)[-1]["retry"])
        self.assertEqual(once.with_(retry=edri.RetryPolicy(attempts=3))._options["retry"]["attempts"], 3)
