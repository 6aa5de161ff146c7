"""Chooses among the given addresses by their measured distance. Go and TypeScript use the same rule (ADR 124)."""

from __future__ import annotations

import json
import math
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field
from functools import partial

from ..._servers import Server
from ..._values import Message
from .http import Response, request
from .io import Blocking, Connection, finish

# A program stays with a node that is this near.
NEAR_SECONDS = 0.001
# How often a program in use asks its node who leads.
REVIEW_SECONDS = 5.0
# A client's first measurement waits this long, so that a short program makes none.
_FIRST_REVIEW_SECONDS = 0.5
# Load can spoil a survey of the nodes. So a survey that finds nothing better is repeated, after pauses that double.
_FIRST_SURVEY_SECONDS = 4
_SURVEY_SECONDS = 60
# A measurement takes two round trips, and more if they fit into _SAMPLE_SECONDS.
_MIN_SAMPLES = 2
_MAX_SAMPLES = 30
_SAMPLE_SECONDS = 0.1
_ANSWER_SECONDS = 1


def least_patience(server: Server) -> float:
    """Returns the shortest wait for an answer. A commit through a follower takes four round trips on a new connection."""
    return 0.1 + 4 * server.round_trip


@dataclass
class Distance:
    """What the program has measured at one address."""

    shortest: dict[str, float] = field(default_factory=dict)
    """The shortest round trip ever measured, by node id. Load cannot raise a minimum."""
    last_id: str = ""
    balanced: bool = False
    """Nodes take turns at this address, so the address does not lead to the leader."""

    def add(self, node_id: str, seconds: float) -> float:
        """Records a round trip, and returns the node's shortest round trip."""
        self.balanced |= node_id in self.shortest and node_id != self.last_id
        self.last_id = node_id
        self.shortest[node_id] = min(seconds, self.shortest.get(node_id, math.inf))
        return self.shortest[node_id]


@dataclass
class Candidate:
    """A node that has answered a measurement."""

    server: Server
    status: Message
    round_trip: float
    leads: bool

    def cost(self) -> float:
        """Doubles a follower's distance, because a follower passes most calls on to the leader."""
        return self.round_trip if self.leads else 2 * self.round_trip

    def better(self, others: Sequence[Candidate]) -> Server | None:
        """Returns the cheapest other node if it saves at least a quarter."""
        alike = [c for c in others if all(c.status.get(name) == self.status.get(name) for name in ("epoch", "version"))]
        best = min(alike, key=Candidate.cost, default=self)
        return best.server if best.cost() < self.cost() * 3 / 4 else None


class Chooser:
    """Has no lock, because a client may be forked or pickled at any time."""

    def __init__(self, servers: Sequence[Server]) -> None:
        self.better: Server | None = None
        """The node that the last survey has recommended. Clear it when you change nodes."""
        self._distances = {server: Distance() for server in servers}
        self._leader_id = ""  # at the last survey
        self._next_survey = -math.inf
        self._pause = _FIRST_SURVEY_SECONDS
        self._next_review = math.inf  # until the first call

    def choose(self, current: Server) -> Server:
        """Returns the node for a client's next call. It never waits: measurements have a thread of their own."""
        now = time.monotonic()
        if better := self.better:
            self.better = None
            return better
        if self._next_review == math.inf:
            self._next_review = now + _FIRST_REVIEW_SECONDS
        elif now >= self._next_review and len(self._distances) > 1:
            self._next_review = now + REVIEW_SECONDS
            _start(partial(self.review, current))
        return current

    def review(self, current: Server) -> None:
        """Sets better, if the leader has changed or the last survey is old. It blocks."""
        if len(self._distances) < 2:
            return
        own = self._measure(current, NEAR_SECONDS, self._is_due)
        if not own:
            return
        if own.status.get("leaderId", "") != self._leader_id:
            self._pause = _FIRST_SURVEY_SECONDS
        self._leader_id = own.status.get("leaderId", "")
        found = [] if own.round_trip <= NEAR_SECONDS else self._measure_all()
        own = next((candidate for candidate in found if candidate.server is current), own)
        is_near = own.round_trip <= NEAR_SECONDS
        better = None if is_near else own.better(found)
        self._next_survey = time.monotonic() + (_SURVEY_SECONDS if is_near or better else self._pause)
        self._pause = min(2 * self._pause, _SURVEY_SECONDS)
        self.better = better

    def _is_due(self, status: Message) -> bool:
        return status.get("leaderId", "") != self._leader_id or time.monotonic() >= self._next_survey

    def _measure_all(self) -> list[Candidate]:
        """Includes the current node, so that all nodes are measured under the same load."""
        found: list[Candidate] = []

        def measure(server: Server) -> None:
            if candidate := self._measure(server, 0, lambda _: True):
                found.append(candidate)

        threads = [_start(partial(measure, server)) for server in self._distances]
        deadline = time.monotonic() + 2 * _ANSWER_SECONDS  # the lookup of a name has no timeout
        for thread in filter(None, threads):
            thread.join(max(0, deadline - time.monotonic()))
        return list(found)

    def _measure(self, server: Server, enough: float, is_wanted: Callable[[Message], bool]) -> Candidate | None:
        """Returns None unless the node is ready. It stops at a round trip that is short enough."""
        distance = self._distances[server]
        # The program's own calls report failures.
        with suppress(Exception), closing(Blocking().connection(server)) as connection:
            headers = {"Content-Type": "application/json", **server.headers()}
            if not finish(connection.open(_ANSWER_SECONDS)):
                return None
            body, seconds = _time(connection, request(server, "/edri.v1.Cluster/Status", b"{}", headers))
            status = json.loads(body)
            node_id = status["nodeId"]
            server.round_trip = distance.add(node_id, seconds)
            if not status.get("ready") or not is_wanted(status):
                return None
            end = time.monotonic() + _SAMPLE_SECONDS
            with suppress(OSError):  # a proxy may lack the route, or close the connection
                for count in range(_MAX_SAMPLES):
                    if server.round_trip <= enough or (count >= _MIN_SAMPLES and time.monotonic() > end):
                        break
                    seconds = _time(connection, request(server, "/livez", None, {}))[1]
                    server.round_trip = distance.add(node_id, seconds)
            leads = node_id == status.get("leaderId") and not distance.balanced
            return Candidate(server, status, server.round_trip, leads)
        return None


def _time(connection: Connection, message: bytes) -> tuple[bytes, float]:
    """Sends a request, and returns the answer's body and the seconds that it took."""

    async def receive() -> bytes:
        data = await connection.receive(_ANSWER_SECONDS)
        if data is None:
            raise TimeoutError
        return data

    response = Response(receive)
    began = time.perf_counter()
    finish(connection.send(message, _ANSWER_SECONDS))
    finish(response.begin())
    seconds = time.perf_counter() - began
    if response.status != 200:
        raise ConnectionError(f"HTTP {response.status}")
    return finish(response.read()), seconds


def _start(work: Callable[[], None]) -> threading.Thread | None:
    thread = threading.Thread(target=work, name="edri-distance", daemon=True)
    try:
        thread.start()
    except RuntimeError:  # the main thread has ended, or the system allows no threads
        return None
    return thread
