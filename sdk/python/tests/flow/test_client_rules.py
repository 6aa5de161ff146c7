"""The rules that keep a client's calls safe."""

import threading
from dataclasses import replace

import edri
from on_node import LOSSY, Case


class Clients(Case):
    def test_mistakes_are_errors(self):
        self.assertRaisesRegex(ValueError, "Fraud would arrive as Declined", self.client.put, self.name, LOSSY)
        self.assertIsNone(self.client.get(self.name))
        self.assertRaisesRegex(ValueError, "stream of read", self.client.read, ["s"])
        self.assertRaisesRegex(ValueError, "timeout of Client", edri.Client, timeout=True)

    def test_a_value_is_refused_where_it_is_built(self):
        self.assertRaisesRegex(ValueError, "ttl of Put", edri.Put, self.name, 1, ttl=True)
        self.assertRaisesRegex(ValueError, "attributes of Event", edri.Event, "t", attributes=[])
        self.assertRaisesRegex(ValueError, "kept of event", edri.event, "marked", kept="")

    def test_empty_values_never_widen_a_call(self):
        self.client.append(self.name, edri.Event(self.name))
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
                self.assertRaisesRegex(ValueError, "is (empty|None): ", call, self.client, "")
                call(self.client, edri.ANY)
        self.assertEqual(len(list(self.client.read(types=[], type_prefix=self.name))), 1)
        self.client.commit(replace(edri.Put(self.name, 1), value=2))
        self.assertRaises(TypeError, edri.Check, "k", edri.ANY)

    def test_any_removes_the_stored_conditions_of_a_subscription(self):
        self.client.subscribe(self.name, stream="s", where="data.a = 1", filter={"exact": {"subject": "a"}})
        self.client.subscribe(self.name, stream=edri.ANY, where=edri.ANY, filter=edri.ANY)
        self.assertFalse({"stream", "where", "filter"} & set(self.stored("Subscriptions/Get", name=self.name)["config"]))

    def test_a_missing_bucket_is_an_error(self):
        def is_empty(client):
            return client.get("k", bucket=self.name) is None and not list(client.entries(bucket=self.name))

        self.assertRaisesRegex(edri.Error, "not_found.*" + self.name, self.client.get, "k", bucket=self.name)
        for read in self.client.entries, self.client.watch:
            self.assertRaisesRegex(edri.Error, "not_found", next, read(bucket=self.name))
        self.client.create_bucket(self.name)
        self.assertTrue(is_empty(self.client))
        start = self.client.put("k", 1, bucket=self.name)
        self.client.delete_bucket(self.name)
        for key in edri.ANY, "k":
            self.assertRaisesRegex(edri.Error, "not_found", next, self.client.watch(key=key, bucket=self.name, start=start))
        self.client.delete_bucket("default")
        self.assertEqual((self.client.get("k"), list(self.client.entries())), (None, []))

    def test_a_duplicate_fails_a_commit_that_has_other_changes(self):
        paid = edri.Append(self.name, edri.Event("paid", id=self.name))
        self.client.commit(paid, edri.Put(self.name, 10), idempotency_key=self.name)
        self.client.commit(paid, edri.Put(self.name, 10), idempotency_key=self.name)
        for key in "", self.name + "-other":
            with self.assertRaisesRegex(edri.Error, "exists.*" + self.name):
                self.client.commit(paid, edri.Put(self.name, 20), idempotency_key=key)
        self.assertEqual(self.client.get(self.name).value, 10)
        self.client.commit(paid, edri.Append(self.name, edri.Event("t")), edri.CheckStream(self.name, "exists"))
        self.assertTrue(self.client.append(self.name, paid.event, idempotency_key=self.name + "-third").duplicate)

    def test_a_new_subscription_begins_at_the_first_event(self):
        self.client.append(self.name, edri.Event(self.name))
        got = threading.Event()
        self.client.subscribe(self.name, types=self.name)
        self.assertRaises(TimeoutError, self.client.wait_handled, self.name, timeout=0.05)
        self.client.consume(self.name, lambda _: got.set(), stop=got)

    def test_a_new_subscription_with_a_target_needs_a_start_if_it_matches_stored_events(self):
        options = {"stream": self.name, "target": edri.Target(start_workflow="other", signal="go", run_id="stream")}
        self.client.subscribe(self.name + "-early", **options)
        self.client.append(self.name, edri.Event(self.name))
        self.assertRaisesRegex(edri.Error, "invalid: start", self.client.subscribe, self.name, **options)
        self.client.subscribe(self.name, start="now", **options)
        self.client.subscribe(self.name, max_deliver=3, **options)
        self.assertEqual(self.stored("Subscriptions/Get", name=self.name)["config"]["maxDeliver"], 3)
        for name in self.name, self.name + "-early":
            self.client.unsubscribe(name)

    def test_a_cron_step_beyond_its_field_is_refused(self):
        action = edri.Put(self.name, 1)
        self.addCleanup(self.client.delete_schedule, self.name)
        for cron in "*/90 * * * *", "0 1,*/25 * * *", "*/61 * * * * *", "0 0 */32 * *", "0 0 * * */8":
            with self.subTest(cron):
                self.assertRaisesRegex(edri.Error, "invalid", self.client.schedule, self.name, action, cron=cron)
                self.assertRaisesRegex(edri.Error, "invalid", self.client.schedule, self.name, action, every=60, exclude_cron=[cron])
        self.client.schedule(self.name, action, cron="*/60 */24 */31 */12 */7")

    def test_a_start_never_uses_a_run_of_another_workflow(self):
        own, other = self.open_run()
        start = edri.Start(other, id=self.name, conflict="use")
        self.assertRaisesRegex(edri.Error, "exists", self.client.start, other, id=self.name, conflict="use")
        for key in "", self.name:
            self.assertRaisesRegex(edri.Error, "exists", self.client.commit, start, idempotency_key=key)
        self.assertEqual(self.client.start(own, id=self.name, conflict="use"), self.client.describe(self.name).run)
        for conflict in "use", "fail":
            self.client.schedule(self.name, replace(start, conflict=conflict), every=3600)
            action = self.stored("Schedules/Get", name=self.name)["spec"]["action"]
            self.assertEqual("sameWorkflow" in action["start"], conflict == "use")
        self.client.subscribe(self.name, stream=self.name, target=edri.Target(start_workflow="other", signal="go", run_id="stream"))
        self.assertIn("sameWorkflow", self.stored("Subscriptions/Get", name=self.name)["config"]["target"])
