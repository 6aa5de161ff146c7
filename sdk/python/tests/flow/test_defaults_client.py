"""The differences of 0.7 in a client. An undeclared client works beside the declared client in each test."""

import asyncio
import os
import pickle
import threading
from dataclasses import dataclass, replace
from unittest.mock import patch

import edri
from edri._transport import Attempt
from versions import LOSSY, Case


class Clients(Case):
    def test_an_unknown_version_is_an_error(self):
        for make in edri.Client, edri.AsyncClient, edri.App:
            for version in "0.8", "0.7.0", "", 0.7:
                with self.subTest(make=make, version=version):
                    self.assertRaisesRegex(ValueError, "defaults", make, defaults=version)

    def test_mistakes_are_errors(self):
        with self.refused("lossy-value"):
            self.new.put(self.name, LOSSY)
        self.assertIsNone(self.new.get(self.name))
        with self.refused("doubtful-option"):
            self.new.read(["s"])
        with self.refused("doubtful-option"):
            edri.Client(timeout=True, defaults="0.7")
        with edri.Client(defaults="0.6") as named:
            for client in self.old, named:
                client.put(self.name, LOSSY)
                client.read(["s"])

    def test_concurrent_async_clients_each_follow_their_own_declaration(self):
        async def put_with_both():
            async with edri.AsyncClient() as old, edri.AsyncClient(defaults="0.7") as new:
                return await asyncio.gather(*(c.put(self.name, LOSSY) for c in (new, old, new)), return_exceptions=True)

        self.assertEqual([isinstance(each, ValueError) for each in asyncio.run(put_with_both())], [True, False, True])

    def test_a_value_keeps_its_mistake_until_a_declared_client_meets_it(self):
        @edri.event("marked", kept="")
        @dataclass
        class Marked:
            pass

        put = edri.Put(self.name, 1, ttl=True)
        events = edri.Event("t", attributes=[]), Marked(), edri.Event.of(Marked())
        for op in put, replace(put, value=2), pickle.loads(pickle.dumps(put)), *(edri.Append(self.name, e) for e in events):
            with self.subTest(op):
                self.assertRaisesRegex(ValueError, r"test_defaults_client\.py:\d+: .*doubtful-option", self.new.commit, op)
                with self.refused("doubtful-option"):
                    self.new.schedule(self.name, op, every=3600)
                self.old.commit(op)

    def test_empty_values_never_widen_a_call(self):
        self.old.append(self.name, edri.Event(self.name))
        texts = "stream", "stream_prefix", "type_prefix", "subject", "correlation", "where"
        calls = [
            *(lambda c, value, option=option: next(c.read(**{option: value})) for option in texts),
            lambda c, value: c.follow(value),
            lambda c, value: next(c.read(types=value or [])),
            lambda c, value: next(c.read(types=value or ())),
            lambda c, value: next(c.read(types=value or [""])),
            lambda c, value: list(c.entries(value)),
            lambda c, value: list(c.runs(value)),
            lambda c, value: c.watch(key=value),
            lambda c, value: c.subscribe(self.name, types=value or []),
            lambda c, value: c.subscribe(self.name, filter=value or {}),
            lambda c, value: c.subscribe(self.name, stream=value or None),
            lambda c, value: c.put(self.name, 1, expected=value or None),
            lambda c, value: c.delete(self.name, expected=value or None),
            lambda c, value: c.append(self.name, edri.Event("t"), expected=value or None),
            lambda c, value: c.commit(edri.Append(self.name, edri.Event("t"), value or None)),
            lambda c, value: c.commit(replace(edri.Put(self.name, 1, expected=value or None), value=2)),
            lambda c, value: c.commit(replace(edri.Delete(self.name, expected=3), expected=value or None)),
        ]
        for i, call in enumerate(calls):
            with self.subTest(i):
                with self.refused("empty-value"):
                    call(self.new, "")
                with patch.dict(os.environ, EDRI_STRICT_VALUES="1"):
                    call(self.old, "")
                call(self.new, edri.ANY)
                call(self.old, edri.ANY)
        self.assertEqual(len(list(self.new.read(types=[], type_prefix=self.name))), 1)
        self.new.commit(replace(edri.Put(self.name, 1), value=2))
        self.assertRaises(TypeError, edri.Check, "k", edri.ANY)

    def test_any_removes_the_stored_conditions_of_a_subscription(self):
        self.new.subscribe(self.name, stream="s", where="data.a = 1", filter={"exact": {"subject": "a"}})
        self.new.subscribe(self.name, stream=edri.ANY, where=edri.ANY, filter=edri.ANY)
        self.assertFalse({"stream", "where", "filter"} & set(self.stored("Subscriptions/Get", name=self.name)["config"]))

    def test_a_missing_bucket_is_an_error(self):
        def is_empty(client):
            return client.get("k", bucket=self.name) is None and not list(client.entries(bucket=self.name))

        self.assertTrue(is_empty(self.old))
        self.assertRaisesRegex(edri.Error, "not_found.*" + self.name, self.new.get, "k", bucket=self.name)
        for read in self.new.entries, self.new.watch:
            self.assertRaisesRegex(edri.Error, "not_found", next, read(bucket=self.name))
        self.new.create_bucket(self.name)
        self.assertTrue(is_empty(self.new))
        start = self.new.put("k", 1, bucket=self.name)
        self.new.delete_bucket(self.name)
        self.assertEqual(next(self.old.watch(bucket=self.name, start=start)).key, "k")
        for key in edri.ANY, "k":
            self.assertRaisesRegex(edri.Error, "not_found", next, self.new.watch(key=key, bucket=self.name, start=start))
        self.new.delete_bucket("default")
        self.assertEqual((self.new.get("k"), list(self.new.entries())), (None, []))

    def test_reads_are_linearizable(self):
        for client in self.old, self.new:
            with patch.object(Attempt, "send", autospec=True, side_effect=Attempt.send) as send:
                for read in client.read, client.read_batches, lambda _, client=client: client.runs(), client.describe:
                    list(read(self.name) or ())
                    self.assertIn("linearizable", str(send.call_args).lower())

    def test_a_duplicate_fails_a_commit_that_has_other_changes(self):
        paid = edri.Append(self.name, edri.Event("paid", id=self.name))
        self.new.commit(paid, edri.Put(self.name, 10), idempotency_key=self.name)
        self.new.commit(paid, edri.Put(self.name, 10), idempotency_key=self.name)
        for key in "", self.name + "-other":
            with self.assertRaisesRegex(edri.Error, "exists.*" + self.name):
                self.new.commit(paid, edri.Put(self.name, 20), idempotency_key=key)
        self.assertEqual(self.new.get(self.name).value, 10)
        self.new.commit(paid, edri.Append(self.name, edri.Event("t")), edri.CheckStream(self.name, "exists"))
        self.assertTrue(self.new.append(self.name, paid.event, idempotency_key=self.name + "-third").duplicate)
        self.old.commit(paid, edri.Put(self.name, 20))
        self.assertEqual(self.new.get(self.name).value, 20)

    def test_an_idempotency_key_outlasts_the_deploy_that_adds_the_declaration(self):
        own, _ = self.open_run()
        ops = edri.Append(self.name, edri.Event("t")), edri.Start(own, id=self.name, conflict="use")
        for client in self.old, self.new:
            client.commit(*ops, idempotency_key=self.name)
        self.assertEqual(len(list(self.new.read(self.name))), 1)

    def test_a_new_subscription_begins_at_the_first_event(self):
        self.old.append(self.name, edri.Event(self.name))
        for client in self.old, self.new:
            got = threading.Event()
            client.subscribe(self.name, types=self.name)
            self.assertRaises(TimeoutError, client.wait_handled, self.name, timeout=0.05)
            client.consume(self.name, lambda _, got=got: got.set(), stop=got)
            client.unsubscribe(self.name)

    def test_a_cron_step_beyond_its_field_is_refused(self):
        action = edri.Put(self.name, 1)
        self.addCleanup(self.old.delete_schedule, self.name)
        for cron in "*/90 * * * *", "0 1,*/25 * * *", "*/61 * * * * *", "0 0 */32 * *", "0 0 * * */8":
            with self.subTest(cron):
                with self.refused("cron-step-too-large"):
                    self.new.schedule(self.name, action, cron=cron)
                with self.refused("cron-step-too-large"):
                    self.new.schedule(self.name, action, every=60, exclude_cron=[cron])
                with self.assertLogs("edri"):
                    self.old.schedule(self.name, action, cron=cron)
        self.new.schedule(self.name, action, cron="*/60 */24 */31 */12 */7")

    def test_a_start_never_uses_a_run_of_another_workflow(self):
        own, other = self.open_run()
        start = edri.Start(other, id=self.name, conflict="use")
        self.assertRaisesRegex(edri.Error, "exists", self.new.start, other, id=self.name, conflict="use")
        for key in "", self.name:
            self.assertRaisesRegex(edri.Error, "exists", self.new.commit, start, idempotency_key=key)
        run = self.old.start(other, id=self.name, conflict="use")
        self.assertEqual(self.new.start(own, id=self.name, conflict="use"), run)
        for client in self.new, self.old:
            client.schedule(self.name, start, every=3600)
            action = self.stored("Schedules/Get", name=self.name)["spec"]["action"]
            self.assertEqual("sameWorkflow" in action["start"], client is self.new)
            target = edri.Target(start_workflow="other", signal="go", run_id="stream")
            client.subscribe(self.name, stream=self.name, target=target)
            stored = self.stored("Subscriptions/Get", name=self.name)["config"]["target"]
            self.assertEqual("sameWorkflow" in stored, client is self.new)
