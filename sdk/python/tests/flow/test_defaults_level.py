"""A declared program meets a cluster or a host that is too old. The tests rewrite the answers of a current node."""

from unittest.mock import patch

import edri
from edri._internal.host.link import Link
from edri._transport import Transport
from versions import Case, until, working


class Levels(Case):
    def setUp(self):
        super().setUp()
        self.is_old, self.asked = True, 0
        self.app = edri.App(defaults="0.7")
        self.code = self.app.workflow(self.name)(lambda: "done")

    def old_cluster(self, answers=float("inf")):
        call = Transport.call

        async def lowering(transport, procedure, *args, **options):
            answer = await call(transport, procedure, *args, **options)
            self.asked += procedure == "Cluster/Status"
            return {**answer, "featureLevel": 6} if self.is_old and self.asked <= answers else answer

        return patch.object(Transport, "call", lowering)

    def waits_for_the_upgrade(self, reason):
        with self.assertLogs("edri") as logs, working(self.app) as worker:
            until(lambda: reason in str(logs.output))
            self.assertFalse(worker.connected.is_set())
            self.is_old = False
            self.assertEqual(self.old.wait(self.old.start(self.code), timeout=60), "done")

    @patch("edri._transport._LEVEL_SECONDS", 0)
    def test_a_client_refuses_an_older_cluster(self):
        with self.old_cluster():
            for call in lambda c: c.put(self.name, 1), lambda c: list(c.read(self.name)), lambda c: next(c.watch(start=1)):
                self.assertRaisesRegex(edri.Error, "invalid: .*level 7, but .* level 6: .*upgrade", call, self.new)
                call(self.old)

    def test_a_client_waits_for_a_new_cluster_and_remembers_its_level(self):
        with self.old_cluster(answers=2), patch("edri._transport._LEVEL_SECONDS", 60):
            for _ in range(3):
                self.new.get(self.name)
        self.assertEqual(self.asked, 3)

    @patch("edri._transport._LEVEL_SECONDS", 0)
    def test_a_worker_waits_for_the_level(self):
        with self.old_cluster():
            self.waits_for_the_upgrade("need feature level 7")

    def test_a_worker_leaves_an_older_host(self):
        take = Link._take_hello
        with patch.object(Link, "_take_hello", lambda link, hello: take(link, {} if self.is_old else hello)):
            self.waits_for_the_upgrade("host is too old")
