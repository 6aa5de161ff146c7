"""The calls that an application needs beside plain appends."""

import json
import os
from contextlib import closing
from dataclasses import dataclass, make_dataclass
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from itertools import islice
from unittest.mock import patch

import edri
from harness import Case
from test_typed import EVERYTHING, Everything

try:
    import pydantic
except ImportError:
    pydantic = None

TOMORROW = datetime.now(timezone.utc) + timedelta(days=1)


class TypedEvents(Case):
    def check(self, cls, value, wrong):
        self.client.apply_types(self.name, [cls], closed=[self.name])
        self.client.append(self.name, value)
        self.client.append(self.name, edri.Event.of(value, subject="s"))
        self.assertEqual([e.decode(cls) for e in self.client.read(types=cls)], [value] * 2)
        self.assertEqual(len(list(self.client.read(type_prefix=self.name, subject="s"))), 1)
        [event, _] = self.client.read(self.name)
        for change in wrong:
            with self.subTest(change), self.fails("invalid"):
                self.client.append(self.name, self.event({**event.data, **change}))
        self.client.put(self.name, value)
        self.assertEqual(self.client.get(self.name).decode(cls), value)

    def test_a_dataclass_is_an_event_type(self):
        cls = edri.event(self.name)(
            make_dataclass("Typed", [], bases=(Everything,), namespace={"__module__": __name__})
        )
        wrong = [{"total": "ten"}, {"at": "noon"}, {"id": "7"}, {"pair": [1, "m"]}, {"tree": {"children": [1]}}]
        self.check(cls, cls(**vars(EVERYTHING)), wrong)

    def test_a_pydantic_model_is_an_event_type(self):
        if not pydantic:
            self.skipTest("needs Pydantic")

        class Line(pydantic.BaseModel):
            price: Decimal

        @edri.event(self.name)
        class Order(pydantic.BaseModel, strict=True):
            placed_at: datetime = pydantic.Field(alias="placedAt")
            lines: list[Line] = pydantic.Field(min_length=1)

        self.check(Order, Order(placedAt=TOMORROW, lines=[Line(price=Decimal("1.10"))]), [{"lines": []}])

    def test_a_class_without_a_name_has_its_own(self):
        @dataclass
        class Plain:
            pass

        self.client.append(self.name, Plain())
        self.assertEqual(self.first(1, self.name)[0].type, "Plain")
        with self.assertRaisesRegex(TypeError, "no event type"):
            self.client.append(self.name, {"a": 1})


class Time(Case):
    def test_a_delayed_event_comes_unless_it_is_canceled(self):
        id = self.client.append_later(self.name, self.event("never"), at=TOMORROW)
        self.assertEqual([self.client.cancel_later(id) for _ in range(2)], [True, False])
        self.client.commit(edri.AppendLater(self.name, self.event("soon"), delay=0.01))
        self.assertEqual(self.first(1, self.name)[0].data, "soon")
        with self.assertRaisesRegex(ValueError, "zone"):
            self.client.append_later(self.name, self.event(), at=TOMORROW.replace(tzinfo=None))

    def test_a_delayed_event_after_2262_is_refused_with_the_limit(self):
        for due in [{"at": datetime(2600, 1, 1, tzinfo=timezone.utc)}, {"delay": 1e12}]:
            with self.subTest(due), self.assertRaisesRegex(edri.Error, "2199"):
                self.client.append_later(self.name, self.event(), **due)

    def test_a_schedule_refuses_lost_and_extra_fires(self):
        self.addCleanup(self.client.delete_schedule, self.name)
        with self.assertLogs("edri", "WARNING") as logs:
            self.client.schedule(self.name, edri.Append(self.name, self.event()), every=1, limit=1)
            self.first(1, self.name)
            self.assertEqual(logs.output, [])
            self.client.schedule(self.name, edri.Start(self.name), every=3600)
        self.assertIn("reached its limit", logs.output[0])
        for options, refusal in (({"limit": 4}, "has fired 1 time"), ({"catch_up": "all"}, "overlap policy")):
            self.assertRaisesRegex(edri.Error, refusal, self.client.schedule, self.name, edri.Start(self.name), every=3600, **options)
        self.client.schedule(self.name, edri.Start(self.name), every=3600, limit=4, limit_counts="in_all")
        with self.fails("not_found"):
            self.client.trigger_schedule(self.name)

    def test_a_trigger_reports_whether_the_schedule_has_fired(self):
        self.addCleanup(self.client.delete_schedule, self.name)
        unanswered = self.event(1, attributes={"edrikind": "request"})
        self.client.schedule(self.name, edri.Append(self.name, unanswered), every=86400)
        self.assertEqual([self.client.trigger_schedule(self.name) for _ in range(2)], [True, False])

    def test_a_subscription_loses_a_condition_only_on_purpose(self):
        self.addCleanup(self.client.unsubscribe, self.name)
        self.client.subscribe(self.name, types=self.name, stream_prefix="a/", where="data.n > 1")
        for options in ({"types": self.name}, {"stream_prefix": "a/"}, {"types": self.name, "where": edri.ANY}):
            self.assertRaisesRegex(edri.Error, "would get more events", self.client.subscribe, self.name, **options)
        self.client.subscribe(self.name, types=self.name, stream_prefix=edri.ANY, where=edri.ANY)
        self.client.subscribe(self.name, types=self.name, filter={"exact": {"subject": "a", "source": "/shop"}})
        for options in ({}, {"where": edri.ANY}):
            with self.assertRaisesRegex(edri.Error, "condition on the subject"):
                self.client.subscribe(self.name, types=self.name, filter={"exact": {"source": "/shop"}}, **options)
        self.client.subscribe(self.name, types=self.name, filter=edri.ANY)

    def test_a_schedule_is_defined_changed_fired_and_deleted(self):
        options = {"zone": "Europe/Berlin", "jitter": 1, "limit": 9, "catch_up": "all", "start": TOMORROW}
        self.client.schedule(self.name, edri.Append(self.name, self.event(1)), cron="0 3 * * *", **options)
        self.client.pause_schedule(self.name)
        self.client.trigger_schedule(self.name)
        self.client.schedule(self.name, edri.Put(self.name, 2), every=3600)
        self.client.trigger_schedule(self.name)
        self.client.schedule(self.name, edri.Start("divide", 3, id=self.name), every=3600, overlap="allow")
        self.client.trigger_schedule(self.name)
        self.assertEqual((self.first(1, self.name)[0].data, self.client.get(self.name).value), (1, 2))
        self.assertEqual(self.client.describe(self.name).workflow, "divide")
        stored = self.stored("Schedules/Get")
        self.assertEqual((stored["paused"], stored["spec"]["zone"]), (True, "Europe/Berlin"))
        self.assertEqual([self.client.delete_schedule(self.name) for _ in range(2)], [True, False])


class Keys(Case):
    def test_a_bucket_keeps_the_settings_that_are_left_out(self):
        self.client.create_bucket(self.name, history=3, max_keys=1)
        self.client.create_bucket(self.name, ttl=3600)
        config = self.stored("Keys/GetBucket")["config"]
        self.assertEqual((config["history"], config["maxKeys"], config["ttl"]), (3, "1", "3600000000000"))
        self.assertTrue(self.client.delete_bucket(self.name))

    def test_a_watch_gets_each_change_once(self):
        start = self.client.put(self.name + "/a", {"n": 1})
        self.client.put("other", 1)
        self.client.delete(self.name + "/a")
        self.client.put(self.name + "/b", "text", ttl=0.01)
        with closing(self.faulty("Watch", "drop,empty,cut-change").watch(self.name, start=start)) as changes:
            seen = [(c.key[-1], c.kind, c.value) for c in islice(changes, 4)]
        self.assertEqual(
            seen, [("a", "put", {"n": 1}), ("a", "deleted", None), ("b", "put", "text"), ("b", "expired", None)]
        )
        with self.fails("not_found"):
            next(self.client.watch(bucket=self.name))

    def test_a_check_guards_a_commit(self):
        revision = self.client.put(self.name, 1)
        with self.fails("check_failed"):
            self.client.commit(edri.Check(self.name, 0), edri.Append(self.name, self.event()))
        self.client.commit(edri.Check(self.name, revision), edri.Append(self.name, self.event(), expected=0))


class IdempotencyKeys(Case):
    def test_a_repeat_changes_nothing(self):
        first, again = (self.client.append(self.name, self.event(1), idempotency_key=self.name) for _ in range(2))
        self.assertEqual((first.revision, again), (1, edri.Appended(first.position, 0, True)))
        with self.fails("id_conflict"):
            self.client.append(self.name, self.event(2), idempotency_key=self.name)
        ops = edri.Append(self.name, self.event()), edri.Start("divide"), edri.AppendLater("x", self.event(), delay=9e5)
        for _ in range(2):
            self.client.commit(*ops, idempotency_key=self.name + "2")
        self.assertEqual(len(list(self.client.read(self.name))), 2)
        with self.fails("check_failed") as caught:
            self.client.commit(edri.Put(self.name, 1), edri.Check(self.name, 0), idempotency_key=self.name + "3")
        self.assertEqual(list(caught.exception.violations), [1])

    def test_a_repeated_request_gets_the_first_answer(self):
        self.consume(lambda d: [edri.Respond(d.event.position)])
        first, again = (self.client.call(self.event(), idempotency_key=self.name) for _ in range(2))
        self.assertEqual(first, again)


class Subscriptions(Case):
    def test_all_settings_are_set_and_stay_if_left_out(self):
        options = {"stream": "s", "max_in_flight": 2, "max_pending": 3, "priority": -4, "on_dead": "hold"}
        options.update(dead_letter_stream="d", max_hold_age=60, max_hold_bytes=1 << 20, description="why", version=2)
        self.client.subscribe(self.name, ordering_key="stream", start=TOMORROW - timedelta(days=2), **options)
        with patch.object(self.client._calls._sessions, "commit") as commit:
            self.client.subscribe(self.name, ordering_key="stream", **options)
        commit.assert_not_called()
        self.client.subscribe(self.name, ordering_key="stream", max_deliver=2)
        config = self.stored("Subscriptions/Get")["config"]
        names = (
            "stream maxInFlight maxPending priority onDead deadLetterStream maxHoldAge maxHoldBytes description version"
        )
        want = ["s", 2, 3, -4, "hold", "d", "60000000000", "1048576", "why", 2]
        self.assertEqual([config[name] for name in names.split()], want)
        with self.fails("exists"):
            self.client.subscribe(self.name, version=1)
        self.assertEqual([self.client.unsubscribe(self.name) for _ in range(2)], [True, False])

    def test_prefixes_and_a_filter_select_events(self):
        def handle(d):
            raise edri.Reject("seen")

        self.consume(handle)
        for _ in range(2):
            self.client.subscribe(
                self.name, types=self.name, type_prefix=self.name + ".", filter={"exact": {"subject": "s"}}
            )
        self.assertEqual(len(json.loads(self.stored("Subscriptions/Get")["config"]["filter"])["all"]), 2)
        events = [edri.Event(self.name + end, attributes={"subject": s}) for s in "st" for end in ("", ".a", "b")]
        positions = [self.client.append(self.name, event).position for event in events]
        self.assertEqual(self.client.wait_handled(self.name, timeout=60), positions[:2])


class Runs(Case):
    def test_the_options_of_a_start(self):
        run = self.client.start("divide", 12, id=self.name, delay=3600, memo={"by": "ann"}, correlation="c", version=1)
        self.assertEqual(self.client.start("divide", 1, id=self.name, conflict="use"), run)
        info = self.client.describe(run)
        self.assertEqual((info.status, info.memo, info.ended), ("running", {"by": "ann"}, None))
        second = self.client.start("divide", 12, id=self.name, conflict="terminate", signal=("by", 3))
        self.assertEqual(self.client.wait(second), 4)
        with self.fails("exists"):
            self.client.start("divide", 12, id=self.name, reuse="if_failed")
        listed = [(r.run, r.status) for r in self.client.runs(f'id = "{self.name}"')]
        self.assertEqual(listed[0], (second, "completed"))
        self.assertIsNone(self.client.describe(self.name + "?"))

    def test_a_run_is_ended_from_outside(self):
        runs = {"timed_out": self.client.start("divide", 1, timeout=0.01)}
        for status, end in (("canceled", self.client.cancel), ("terminated", self.client.terminate)):
            runs[status] = self.client.start("divide", 1)
            end(runs[status], "enough")
        for status, run in runs.items():
            with self.assertRaises(edri.RunFailed) as caught:
                self.client.wait(run)
            self.assertEqual(caught.exception.status, status)

    def test_queries_and_updates(self):
        run = self.client.start("divide", 12)
        add = self.faulty("Update", "lose").update
        self.assertEqual([add(run, "add", 2), add(run, "add", 1, id="u"), add(run, "add", 1, id="u")], [14, 15, 15])
        self.assertEqual(self.client.query(run, "number", returns=Decimal), Decimal(15))
        with self.assertRaises(edri.Failure) as caught:
            self.client.update(run, "add", 0)
        self.assertEqual(caught.exception.type, "zero")


class Queues(Case):
    def test_a_queue_is_set_paused_and_deleted(self):
        with patch.dict(os.environ, EDRI_TOKEN_FILE=""):
            admin = self.connect(tls=os.environ["EDRI_TEST_ADMIN"])
        admin.set_queue(self.name, at_once=2, rate=5, per=0.5)
        admin.set_queue(self.name, at_once_per_key=1, rate=0)
        admin.set_queue_key(self.name, "big", weight=3)
        admin.pause_queue(self.name)
        queue = admin.describe_queue(self.name, key="big")
        limits = [queue.limits.get(name) for name in ("at_once", "at_once_per_key", "rate", "per")]
        self.assertEqual((limits, queue.paused, queue.keys[0].limits["weight"]), ([2, 1, None, 0.5], True, 3))
        self.assertIn(self.name, [q.name for q in admin.queues()])
        self.assertEqual((admin.delete_queue(self.name), admin.describe_queue(self.name)), (True, None))

    def test_a_start_has_a_priority(self):
        self.client.start("divide", 1, priority=5)
        with self.fails("invalid"):
            self.client.start("divide", 1, priority=6)
