"""The choice of a node, on a made-up network with the nodes a, b and c. A client begins at a."""

import json
import unittest
from itertools import groupby
from unittest.mock import AsyncMock, Mock, patch

from edri._internal.connection import distance as _distance
from edri._internal.connection.io import Blocking
from edri._servers import Server
from edri._transport import Attempt, Transport, Tries


class Distance(unittest.TestCase):
    def setUp(self):
        network = Mock(connection=lambda server: Mock(node=server.url, open=AsyncMock()))
        clock = Mock(monotonic=lambda: self.now)
        fakes = patch.multiple(_distance, Blocking=lambda: network, time=clock, _time=self.answer, _start=lambda f: f())
        fakes.start()
        self.addCleanup(fakes.stop)
        self.begin((20, 20, 20), {})

    def begin(self, ms, status_of_c):
        self.ms = dict(zip("abc", ms))
        self.status_of_c = status_of_c
        self.leader = "c"
        self.now = self.requests = 0
        self.transport = Transport([Server(name, None, None) for name in "abc"], 1, Blocking())

    def answer(self, connection, _):
        self.requests += 1
        node = connection.node
        if not self.ms[node]:
            raise ConnectionError
        status = {"nodeId": node, "leaderId": self.leader, "ready": True, **(self.status_of_c if node == "c" else {})}
        return json.dumps(status), self.ms[node] / 1000

    def nodes(self, seconds):
        """Uses the client for some time, and returns the sequence of its nodes."""
        used = []
        for _ in range(int(seconds * 10)):
            Attempt(self.transport, Tries(1))
            used.append(self.transport.current.url)
            self.now += 0.1
        return "".join(node for node, _ in groupby(used))

    def test_a_client_chooses_by_distance(self):
        for name, ms, status, want in (
            ("all near", (0.9, 0.1, 0.1), {}, "a"),
            ("all far", (20, 20, 20), {}, "ac"),
            ("beside a follower", (20, 2, 20), {}, "ab"),
            ("small gain", (20, 16, 32), {}, "a"),
            ("leader is down", (20, 20, 0), {}, "a"),
            ("not ready", (20, 20, 20), {"ready": False}, "a"),
            ("another cluster", (20, 20, 20), {"epoch": "x"}, "a"),
            ("another release", (20, 20, 20), {"version": "old"}, "a"),
        ):
            self.begin(ms, status)
            self.assertEqual(self.nodes(130), want, name)

    def test_a_client_follows_elections_but_not_load(self):
        self.assertEqual((self.nodes(0.4), self.requests), ("a", 0))
        self.assertEqual(self.nodes(1), "ac")
        self.transport.fail_over(self.transport.current)
        self.assertEqual(self.nodes(50), "a")
        self.leader = "b"
        self.assertEqual(self.nodes(6), "ab")
        self.ms["b"] = 300
        self.assertEqual(self.nodes(130), "b")

    def test_a_burst_of_load_does_not_move_a_client(self):
        def start(work):
            if self.requests:  # the burst ends when the survey begins
                self.ms["a"] = 0.2
            work()

        self.begin((20, 0.2, 0.2), {})
        with patch.object(_distance, "_start", start):
            self.assertEqual(self.nodes(10), "a")

    def test_a_load_balancer_does_not_count_as_the_leader(self):
        for node in "abac":
            self.status_of_c = {"nodeId": node}
            self.assertEqual(self.nodes(130), "a")
