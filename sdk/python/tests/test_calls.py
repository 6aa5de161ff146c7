import os
from datetime import datetime, timezone
from pathlib import Path
from unittest.mock import patch

from harness import Case

import edri


class Targets(Case):
    def config(self):
        return self.stored("Subscriptions/Get")["config"]

    def test_a_target_is_set_kept_and_removed(self):
        target = edri.Target(start_workflow="w", signal="s", run_id="subject")
        self.client.subscribe(self.name, types=self.name, target=target)
        with patch.object(self.client._transport, "call", side_effect=self.client._transport.call) as call:
            self.client.subscribe(self.name, types=self.name, target=target)
        self.assertEqual([made.args[0] for made in call.call_args_list], ["Subscriptions/Get"])
        self.client.subscribe(self.name, types=self.name, max_deliver=3)
        want = {"startWorkflow": "w", "signal": "s", "runId": "subject", "maker": "token/sdk", "sameWorkflow": True}
        self.assertEqual((self.config()["target"], self.config()["maxDeliver"]), (want, 3))
        self.client.subscribe(self.name, types=self.name, target=edri.Target())
        self.assertNotIn("target", self.config())

    def test_a_push_names_its_headers(self):
        with self.assertRaisesRegex(edri.Error, "headers: needs push"):
            self.client.subscribe(self.name, types=self.name, target=edri.Target(headers="a.headers"))


class Deletions(Case):
    def test_a_deletion_before_the_answer_does_not_fail_the_creation(self):
        call, created = self.client._transport.call, []

        async def deleting(procedure, *args):
            answer = await call(procedure, *args)
            if procedure != "Subscriptions/Create":
                return answer
            created.append(answer["name"])
            await call("Subscriptions/Delete", {"name": self.name})
            return await call("Subscriptions/Get", {"name": self.name})  # as the node does for its answer

        with patch.object(self.client._transport, "call", deleting):
            self.client.subscribe(self.name, types=self.name, start=datetime(2020, 1, 1, tzinfo=timezone.utc))
        self.assertEqual(created, [self.name])
        with self.fails("not_found"):
            self.stored("Subscriptions/Get")


class Events(Case):
    def test_only_a_copy_has_an_origin(self):
        (copy,) = self.client.read("copied")
        self.assertRegex(copy.attributes["edriroute"], "^[0-9a-f]{32}$")
        self.assertRegex(copy.attributes["edriorigin"], "^" + copy.attributes["edriroute"] + r":\d+$")
        self.client.append(self.name, self.event(copy.data, attributes={**copy.attributes, "edricause": "1"}))
        (again,) = self.client.read(self.name)
        self.assertEqual([name for name in again.attributes if name.startswith("edri")], ["edriactor"])

    def test_data_and_attributes_come_back(self):
        values = [{"ü": [1, None]}, "text", 0, b"\xff\x00", None]
        attributes = {"subject": "s", "time": "2026-01-02T03:04:05Z", "count": 0, "urgent": False}
        attributes.update(edriorigin="berlin", edriroute="north")
        for revision, data in enumerate(values):
            done = self.client.append(self.name, self.event(data, attributes=attributes), expected=revision)
        events = list(self.client.read(self.name))
        self.assertEqual([e.data for e in events], values)
        self.assertEqual(events[-1].attributes, {**attributes, "edriactor": "token/sdk"})
        self.assertEqual((events[-1].position, events[-1].revision), (done.position, 5))
        self.assertEqual(list(self.client.read(types=self.name, reverse=True, limit=2)), events[:2:-1])
        self.assertEqual(list(self.client.read(stream_prefix=self.name, start=done.position)), events[4:])

    def test_an_id_is_stored_once(self):
        first, second = (self.client.append(self.name, self.event(id=self.name)) for _ in range(2))
        self.assertEqual(second, edri.Appended(first.position, 0, True))

    def test_a_commit_is_all_or_nothing(self):
        with self.fails("check_failed") as caught:
            self.client.commit(edri.Put(self.name, 1), edri.Append(self.name, self.event(), expected=3))
        self.assertEqual({i: e.code for i, e in caught.exception.violations.items()}, {1: "revision_conflict"})
        self.assertIsNone(self.client.get(self.name))

    def test_writes_go_on_after_refusals(self):
        with self.fails("invalid"):
            self.client.append(self.name, edri.Event(""))
        for size in (2 << 20, 12 << 20):
            with self.fails("too_large"):
                self.client.append(self.name, self.event(bytes(size)))
        self.assertEqual(self.client.append(self.name, self.event()).revision, 1)


class Keys(Case):
    def test_put_get_delete(self):
        revision = 0
        for value in ({"a": 1}, "7", "", b"\xff", None):
            revision = self.client.put(self.name, value, expected=revision, ttl=3600)
            self.assertEqual(self.client.get(self.name), edri.Entry(self.name, value, revision))
        with self.fails("revision_conflict"):
            self.client.put(self.name, 1, expected=0)
        self.assertEqual([self.client.delete(self.name) for _ in range(2)], [True, False])

    def test_entries_span_pages(self):
        puts = [edri.Put(f"{self.name}/{i:04}", i) for i in range(1001)]
        self.client.commit(*puts[:500])
        self.client.commit(*puts[500:])
        self.assertEqual([e.value for e in self.client.entries(self.name)], list(range(1001)))


class Runs(Case):
    def test_start_signal_wait(self):
        run = self.client.start("divide", 12, id=self.name)
        with self.fails("exists"):
            self.client.start("divide", 12, id=self.name)
        with self.assertRaises(TimeoutError):
            self.client.wait(run, timeout=0)
        self.client.signal(self.name, "by", 4)
        self.assertEqual(self.client.wait(run), 3)

    def test_a_failed_run_raises(self):
        run = self.client.start("divide", 12)
        self.client.signal(run, "by", 0)
        with self.assertRaises(edri.RunFailed) as caught:
            self.client.wait(run)
        self.assertEqual((caught.exception.status, caught.exception.type), ("failed", "zero"))


class Credentials(Case):
    def test_a_certificate_names_the_caller(self):
        with patch.dict(os.environ, EDRI_TOKEN_FILE=""):
            self.connect(tls=os.environ["EDRI_TEST_ADMIN"]).append(self.name, self.event())
        self.assertEqual(self.first(1, self.name)[0].attributes["edriactor"], "client/admin")

    def test_a_wrong_token_is_refused(self):
        client = self.connect(token=lambda: "wrong")
        with self.fails("unauthenticated"):
            client.put(self.name, 1)
        with self.fails("unauthenticated"):
            next(client.follow())

    def test_nodes_of_another_authority_are_not_trusted(self):
        with self.fails("unavailable"):
            self.connect(tls=os.environ["EDRI_TEST_FOREIGN"], timeout=0.3).put(self.name, 1)

    def test_a_call_goes_on_with_a_newer_token(self):
        tokens = ["ended"]
        client = self.connect(token=lambda: tokens.pop() if tokens else Path(os.environ["EDRI_TOKEN_FILE"]).read_text())
        self.assertEqual(list(client.read(stream=self.name)), [])
        with self.fails("unauthenticated"):
            list(self.connect(token=lambda: os.urandom(8).hex()).read(stream=self.name))

    def test_a_token_in_the_place_of_its_file_is_not_repeated(self):
        with patch.dict(os.environ, EDRI_TOKEN_FILE="edri_" + "Z" * 43), self.assertRaises(ValueError) as raised:
            self.connect()
        self.assertNotIn("ZZZ", str(raised.exception))

    def test_a_token_needs_tls(self):
        with self.assertRaisesRegex(ValueError, "plain text"):
            edri.Client("http://edri.invalid")  # the constructor does not connect
