"""A refusal is not retried. These tests need the program edri in EDRI_BINARY."""

import math
import unittest
from dataclasses import dataclass

import edri
from edri import testing
from test_sent import BAD

app = edri.App()
mails = []
NAN = edri.Append("s", edri.Event("measured", math.nan))


def wrapped(attempt):
    try:
        attempt.commit(NAN)
    except ValueError as error:
        raise RuntimeError("no event") from error


REFUSED = {
    "event": lambda attempt: attempt.commit(NAN),
    "no effect": lambda attempt: attempt.commit(BAD),
    "heartbeat": lambda attempt: attempt.heartbeat(object()),
    "wrapped": wrapped,
    "key": lambda attempt: attempt.commit(edri.Put("a\nb", 1)),
}


def mail(what: str) -> None:
    mails.append(what)
    if edri.attempt().number == 1:
        REFUSED.get(what, lambda attempt: attempt.commit(edri.Append("cases", BAD)))(edri.attempt())


endless_mail = app.step()(mail)
endless = app.workflow("endless")(lambda what: endless_mail(what).get())
limited_mail = app.step("limited", retry=edri.RetryPolicy(attempts=3))(mail)
limited = app.workflow("limited")(lambda what: limited_mail(what).get())
lowered = app.workflow("lowered")(lambda what: endless_mail.with_(retry=edri.RetryPolicy(attempts=3))(what).get())
lifted = app.workflow("lifted")(lambda what: limited_mail.with_(retry=edri.RetryPolicy(attempts=None))(what).get())
PAUSING = edri.RetryPolicy(attempts=3, pause=True)
pausing = app.workflow("pausing")(lambda what: endless_mail.with_(retry=PAUSING)(what).get())
EXPECTING = edri.RetryPolicy(non_retryable=["edri.refused"])
expecting = app.workflow("expecting")(lambda what: endless_mail.with_(retry=EXPECTING)(what).get())


@app.step()
def rotate(by: complex) -> None: ...


formless = app.workflow("formless")(lambda: rotate(1).get())


@app.handler("mailer", types=["asked"], backoff=[0.001], max_deliver=2, dead_letter_stream="dead")
def handle(what: str):
    mails.append(what)
    return NAN if what == "event" else [BAD]


@dataclass
class Turned:
    by: complex


@app.handler("turner", types=["turned"], backoff=[3600], dead_letter_stream="unturned")
def turn(_: Turned) -> None: ...


class Refusals(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = testing.Cluster(app).__enter__()
        cls.addClassCleanup(cls.cluster.__exit__)
        cls.client = cls.cluster.client

    def setUp(self):
        mails.clear()

    def test_an_event_with_a_subclass_is_refused(self):
        self.assertRaisesRegex(edri.Error, "paused.*Fraud would arrive", self.cluster.result, self.client.start(endless, "subclass"))
        self.assertEqual((mails, list(self.client.read("cases"))), (["subclass"], []))

    def test_a_step_with_unlimited_attempts_pauses_its_run(self):
        for what in REFUSED:
            self.assertRaisesRegex(edri.Error, "paused.*mail", self.cluster.result, self.client.start(endless, what))
        self.assertEqual(mails, list(REFUSED))

    def test_another_step_fails(self):
        self.assertRaisesRegex(edri.RunFailed, "no number nan", self.cluster.result, self.client.start(limited, "event"))

    def test_the_retry_policy_of_the_call_decides(self):
        self.assertRaises(edri.RunFailed, self.cluster.result, self.client.start(lowered, "event"))
        self.assertRaisesRegex(edri.Error, "paused", self.cluster.result, self.client.start(lifted, "event"))

    def test_a_policy_that_pauses_does_so_at_a_refusal(self):
        for what in "event", "key":
            self.assertRaisesRegex(edri.Error, "paused", self.cluster.result, self.client.start(pausing, what))

    def test_a_policy_that_expects_a_failure_gets_the_refusal_of_the_cluster(self):
        for workflow in limited, expecting:
            self.assertRaisesRegex(edri.RunFailed, "invalid: key", self.cluster.result, self.client.start(workflow, "key"))

    def test_a_field_without_a_json_form_makes_a_dead_letter(self):
        self.client.append("turns", edri.Event("turned", {"by": 1}))
        self.cluster.sleep(60)
        self.assertEqual(len(list(self.client.read("unturned"))), 1)

    def test_an_annotation_without_a_json_form_pauses_the_run(self):
        run = self.client.start(formless, timeout=60)
        self.assertRaisesRegex(edri.Error, "paused.*argument by: JSON has no form", self.cluster.result, run)

    def test_a_handler_gives_its_event_up(self):
        for what in "event", "no effect":
            self.client.append("asks", edri.Event("asked", what))
        while len(list(self.client.read("dead"))) < 2:
            self.cluster.sleep(1)
        self.assertEqual(mails, ["event", "no effect"])
