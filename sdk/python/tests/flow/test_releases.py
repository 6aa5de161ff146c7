"""A program meets a node or a host that is too old. The tests rewrite the answers of a current node."""

from unittest.mock import patch

import edri
from edri._internal.host.link import Link
from edri._transport import Transport
from edri.testing import Cluster
from on_node import Case, until, working


class Releases(Case):
    def setUp(self):
        super().setUp()
        self.is_old, self.asked = True, 0
        self.app = edri.App()
        self.code = self.app.workflow(self.name)(lambda: "done")

    def node_of(self, version):
        call = Transport.call

        async def rewriting(transport, procedure, *args, **options):
            answer = await call(transport, procedure, *args, **options)
            if procedure != "Cluster/Status":
                return answer
            self.asked += 1
            return {**answer, "version": version} if self.is_old else answer

        return patch.object(Transport, "call", rewriting)

    def waits_for_the_upgrade(self, reason):
        with self.assertLogs("edri") as logs, working(self.app) as worker:
            until(lambda: reason in str(logs.output))
            self.assertFalse(worker.connected.is_set())
            self.is_old = False
            self.assertEqual(self.client.wait(self.client.start(self.code), timeout=60), "done")

    def test_the_option_defaults_names_a_release_from_07_up_to_this_one(self):
        for make in edri.Client, edri.AsyncClient, edri.App, lambda defaults: Cluster(self.app, defaults=defaults):
            for release in None, "", "0.7", "0.8":
                make(defaults=release)
            for release, error in [
                ("0.6", 'defaults "0.6" is not supported: every program has the behavior of 0.7, so remove the option'),
                ("0.7.0", "is not supported"),
                ("0.100", r'defaults "0.100" needs edri 0.100 or later, but this is edri \S+: upgrade edri'),
                (0.7, "pass a str"),
            ]:
                with self.subTest(make=make, release=release):
                    self.assertRaisesRegex(ValueError, error, make, defaults=release)

    def test_a_client_refuses_an_older_node(self):
        refusal = r"invalid: node http\S+ runs edri 0.7.0, but this SDK needs 0.8 or later: upgrade the nodes first"
        with self.node_of("v0.7.0"):
            for call in lambda c: c.put(self.name, 1), lambda c: list(c.read(self.name)), lambda c: next(c.watch(start=1)):
                self.assertRaisesRegex(edri.Error, refusal, call, self.client)
            self.is_old = False
            self.assertIsNone(self.client.get(self.name))

    def test_a_node_that_hides_its_version_is_older(self):
        with self.node_of(""):
            self.assertRaisesRegex(edri.Error, "runs edri 0.7.0 or earlier", self.client.get, self.name)

    def test_a_client_asks_once(self):
        for version in "v0.8.0", "v0.10.1", "v1.0.0", "0.8":
            self.asked = 0
            with self.node_of(version), edri.Client() as client:
                for _ in range(3):
                    client.get(self.name)
                    list(client.read(self.name))
            self.assertEqual(self.asked, 1)

    def test_a_worker_waits_for_newer_nodes(self):
        with self.node_of("v0.7.0"):
            self.waits_for_the_upgrade("upgrade the nodes first")

    def test_a_worker_leaves_an_older_host(self):
        take = Link._take_hello
        with patch.object(Link, "_take_hello", lambda link, hello: take(link, {} if self.is_old else hello)):
            self.waits_for_the_upgrade("host is older")
