"""Declared exceptions and timeouts. The cluster replays each run after every turn."""

import asyncio
import logging
import pickle
import threading
import unittest
from contextlib import ExitStack
from dataclasses import dataclass
from decimal import Decimal

import edri
from edri import flow, testing

logging.getLogger("edri").addHandler(logging.NullHandler())
app = edri.App()
TWICE = edri.RetryPolicy(attempts=2)


class Declined(Exception):
    def __init__(self, *, missing: Decimal):
        super().__init__(f"{missing} is missing")
        self.missing, self.type, self.lock = missing, "card", threading.Lock()


class Stolen(Declined): ...


@dataclass
class SoldOut(Exception):
    items: tuple[str, ...]


class Closed(edri.Failure):
    def __init__(self, day):
        super().__init__("closed", "come back", {"day": day})


ERRORS = {
    "declined": Declined(missing=Decimal("2.5")),
    "stolen": Stolen(missing=Decimal(1)),
    "sold out": SoldOut(("a", "b")),
    "closed": Closed(7),
    "file": FileNotFoundError(2, "no file", "/a"),
    "key": KeyError("k"),
    "namesake": type("Declined", (Exception,), {})("other"),
}


@app.step(raises=[Declined, SoldOut, Closed, OSError, KeyError], retry=TWICE)
def fail(name):
    raise ERRORS[name]


@app.workflow()
async def catch(name):
    try:
        await fail.with_(timeout=60)(name)
    except edri.Failure as error:
        fields = [getattr(error, f) for f in ("missing", "items", "filename", "details") if hasattr(error, f)]
        return [isinstance(error, type(ERRORS[name])), str(error), repr(fields)]


@app.workflow()
async def uncaught():
    await fail("declined")


def call_bank():
    raise ConnectionError("refused")


@app.step()
def charge():
    try:
        call_bank()
    except ConnectionError as error:
        raise edri.Failure("bank", "down", final=True) from error


@app.workflow()
async def wrapped():
    await charge()


@app.step(retry=TWICE)
async def hang():
    await asyncio.Event().wait()


@app.workflow()
async def late(option):
    if option == "child":
        await flow.child(late, "wait", timeout=1)
    elif option == "wait":
        await flow.receive("never")
    elif option == "request":
        await flow.request("tax", timeout=1, retry=TWICE)
    else:
        await hang.with_(**{option: 0.02})()


@app.workflow()
async def patient(option):
    try:
        await late.function(option)
    except TimeoutError as error:
        return [isinstance(error, edri.Failure) and isinstance(error, asyncio.TimeoutError), error.option, str(error)]


class Raised(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        stack = ExitStack()
        cls.addClassCleanup(stack.close)
        cls.cluster = stack.enter_context(testing.Cluster(app))
        cls.client = cls.cluster.client

    def failure(self, run):
        with self.assertRaises(edri.RunFailed) as caught:
            self.cluster.result(run)
        return caught.exception.type, caught.exception.message, caught.exception.details

    def attempts(self, run):
        return sum(event.type.endswith("step.failed") for event in self.client.history(run))

    def test_a_declared_exception_keeps_its_class_and_fields_and_is_not_retried(self):
        for name, fields in {
            "declined": [Decimal("2.5"), None],
            "stolen": [Decimal(1), None],
            "sold out": [("a", "b"), None],
            "closed": [{"day": 7}],
            "file": ["/a", None],
            "key": [None],
        }.items():
            with self.subTest(name):
                run = self.client.start(catch, name)
                self.assertEqual(self.cluster.result(run), [True, str(ERRORS[name]), repr(fields)])
                self.assertEqual(self.attempts(run), 1)

    def test_the_history_has_the_frames_of_a_failed_step(self):
        run = self.client.start(catch, "key")
        self.cluster.result(run)
        (stack,) = (event.data["stack"] for event in self.client.history(run) if event.type.endswith("step.failed"))
        self.assertEqual({line.split('"')[1] for line in stack.splitlines() if "File " in line}, {__file__})

    def test_the_frames_of_a_failed_step_lead_to_its_cause(self):
        run = self.client.start(wrapped)
        self.failure(run)
        (stack,) = (event.data["stack"] for event in self.client.history(run) if event.type.endswith("step.failed"))
        self.assertRegex(stack, r"(?s)in charge.*in call_bank")

    def test_another_class_with_the_same_name_is_a_plain_failure(self):
        run = self.client.start(catch, "namesake")
        self.assertEqual((self.cluster.result(run), self.attempts(run)), ([False, "Declined: other", "[None]"], 2))

    def test_an_uncaught_declared_exception_fails_the_run_which_can_be_retried(self):
        run = self.client.start(uncaught)
        self.assertEqual(self.failure(run), ("Declined", "2.5 is missing", None))
        self.assertEqual(self.failure(self.client.retry(run))[0], "Declined")

    def test_wrong_declarations_are_refused(self):
        for raises in ("Declined", ["Declined"], [Exception], [KeyboardInterrupt], [Declined, type(ERRORS["namesake"])]):
            with self.assertRaisesRegex(TypeError, "raises"):
                edri.App().step(raises=raises)(print)

    def test_a_timeout_names_its_option(self):
        cases = [(option, "step hang", option) for option in ("timeout", "total_timeout", "heartbeat")]
        for given, work, option in [*cases, ("child", "child late", "timeout"), ("request", "request tax", "timeout")]:
            got = self.cluster.result(self.client.start(patient, given))
            self.assertEqual(got, [True, option, f"edri.timeout: {work} exceeded its option {option}"])
        self.assertEqual(pickle.loads(pickle.dumps(edri.Timeout("a", "b", 1))).args, ("a", "b", 1, False))

    def test_an_uncaught_timeout_fails_the_run_which_can_be_retried_and_reset(self):
        want = "edri.timeout", "step hang exceeded its option timeout", {"timeout": "start_to_close"}
        run = self.client.start(late, "timeout")
        self.assertEqual(self.failure(run), want)
        run = self.client.retry(run)
        self.assertEqual(self.failure(run), want)
        self.assertEqual(self.failure(self.client.reset(run, seq=1)), want)

    def test_a_step_that_gets_no_slot_names_slot_timeout(self):
        small = edri.App(steps=1)
        hold = small.step(slot_timeout=0.02, retry=edri.RetryPolicy(non_retryable=["edri.timeout"]))(hang.function)

        @small.workflow(grace_period=0.01)
        async def crowded():
            try:
                await asyncio.gather(hold(), hold())
            except TimeoutError as error:
                return error.option

        with testing.Cluster(small) as cluster:
            self.assertEqual(cluster.client.wait(cluster.client.start(crowded), timeout=60), "slot_timeout")
