"""integration/harness/sdk_proxy.go explains the faults."""

import asyncio
import base64
import hashlib
import inspect
import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from itertools import islice
from unittest.mock import patch

from harness import PROXY, Case, control

import edri
from edri._internal.connection.io import finish


class Faults(Case):
    def test_a_retried_write_takes_effect_once(self):
        for plan in ("lose,lose", "drop", "502", "expire", "lose,deny"):
            with self.subTest(plan):
                revision = self.faulty("Commit", plan).put(self.name + plan, 1, expected=0)
                self.assertEqual(self.client.get(self.name + plan).revision, revision)

    def test_an_unknown_outcome_is_no_failure(self):
        for plan in ("lose,deny,deny", "502,deny,deny", "lose,expire"):
            with self.subTest(plan):
                client = self.faulty("Commit", plan)
                with self.assertRaises(edri.OutcomeUnknown):
                    client.put(self.name, plan)
                self.assertEqual(client.get(self.name).value, plan)
                client.put(self.name, "next")
                self.assertEqual(client.get(self.name).value, "next")

    def test_a_timeout_is_an_unknown_outcome(self):
        with self.assertRaises(edri.OutcomeUnknown):
            self.faulty("Commit", "outage", timeout=0.3).put(self.name, 1)

    def test_a_failure_is_certain_after_a_lost_answer(self):
        with self.fails("revision_conflict"):
            self.faulty("Commit", "lose").put(self.name, 1, expected=1)
        with self.fails("unauthenticated"):
            self.faulty("Commit", "drop,deny").put(self.name, 1)
        self.assertIsNone(self.client.get(self.name))

    def test_a_silent_node_is_left(self):
        client = self.faulty("Get", "hang", *os.environ["EDRI_URL"].split(","), timeout=4)
        self.assertIsNone(client.get(self.name))

    def test_a_call_that_gives_up_has_the_reason_of_each_node(self):
        client = self.faulty("Get", "outage", f"http://{PROXY}/second", timeout=2)
        with self.assertRaisesRegex(edri.Error, f"{PROXY}: .*; .*/second: "):
            client.get(self.name)

    def test_a_broken_read_resumes(self):
        self.client.commit(*(edri.Append(self.name, self.event("x" * 50_000)) for _ in range(20)))
        events = self.faulty("events", "cut-event,cut-cursor,cut-event").read(self.name, limit=19)
        self.assertEqual([e.revision for e in events], list(range(1, 20)))
        self.assertEqual(next(self.faulty("events", "empty,cut-cursor").follow(self.name)).revision, 1)

    def narrow_token(self):
        """Returns a token that may only write keys, and so sees little of the cluster's status."""
        with patch.dict(os.environ, EDRI_TOKEN_FILE=""):
            call = self.connect(tls=os.environ["EDRI_TEST_ADMIN"])._transport.call
        secret = "edri_" + os.urandom(32).hex()
        grant = {"may": ["write"], "names": [{"object": "keys", "names": ["*"]}]}
        digest = base64.b64encode(hashlib.sha256(secret.encode()).digest()).decode()
        finish(call("Access/AddToken", {"name": self.name, "hash": digest}))
        finish(call("Access/SetRole", {"name": self.name, "grants": [grant]}))
        finish(call("Access/BindRole", {"principal": "token/" + self.name, "role": self.name}))
        for server in control("/servers").split(","):
            self.connect(server).get(self.name)  # a linearizable read: the node then knows the token
        return secret

    def test_a_frozen_leader_is_left_without_waiting_for_it(self):
        def put(client):
            outcome = client.put(self.name + str(id(client)), 1, expected=0)  # a double would conflict
            return asyncio.run(closed_after(client, outcome)) if inspect.isawaitable(outcome) else outcome

        async def closed_after(client, outcome):
            async with client:
                return await outcome

        servers = control("/servers").split(",")
        clients = [self.connect(*servers), edri.AsyncClient(servers), self.connect(*reversed(servers))]
        clients.append(self.connect(*servers, token=self.narrow_token()))
        clients[0].put(self.name, "leaves a session and a connection")
        self.addCleanup(control, "/thaw")
        control("/freeze-leader")
        with patch("edri._transport._PATIENCE_SECONDS", 3600), ThreadPoolExecutor() as threads:
            for client in clients:
                client._transport.timeout = 7200
            puts = [threads.submit(put, client) for client in clients]
            try:
                revisions = [done.result(60) for done in puts]
            finally:
                control("/thaw")
        self.assertEqual([self.client.get(self.name + str(id(client))).revision for client in clients], revisions)

    def test_follow_leaves_a_frozen_leader(self):
        client = self.connect(*control("/servers").split(","))
        client.append(self.name, self.event(1))
        self.addCleanup(control, "/thaw")
        with patch("edri._transport._PATIENCE_SECONDS", 3600), closing(client.follow(self.name)) as events:
            next(events)
            control("/freeze-leader")
            with ThreadPoolExecutor() as threads:
                second = threads.submit(next, events)
                try:
                    self.client.append(self.name, self.event(2))
                    self.assertEqual(second.result(60).revision, 2)
                finally:
                    control("/thaw")

    def test_the_leader_is_killed(self):
        def handle(d):
            if d.event.data == 10:
                control("/kill-leader")
            return [edri.Append(self.name + "/out", edri.Event("done", d.event.data))]

        def write():
            for i in range(60):
                client.append(self.name, self.event(i), expected=i)

        client = self.connect(*control("/servers").split(","))
        self.consume(handle, client, ack_wait=2, concurrency=4)
        with ThreadPoolExecutor() as threads, closing(client.follow(self.name + "/out")) as events:
            writing = threads.submit(write)
            followed = list(islice(events, 60))
            writing.result()
        self.assertEqual(sorted(e.data for e in followed), list(range(60)))
        self.assertEqual(list(client.read(self.name + "/out")), followed)
