"""The effects of a worker that caches revisions across a restore."""

from __future__ import annotations

import asyncio
import contextvars
from contextlib import closing
from functools import partial
from itertools import islice

import edri
from harness import AsyncCase, control

KINDS = "handler", "process", "step", "tunnel", "ending"
cache: dict[str, str] = {}  # the type of the last event that was read of each stream


def book(url: str, token: str, stream: str, revision: int, attempt: int) -> list[edri.Append]:
    """Trusts the cache, except in a retry. It reads with a client that has never seen another epoch."""
    with closing(edri.Client([url], token=token)) as client:
        contextvars.Context().run(list, client.read(stream))  # other code of the program reads too
        if stream not in cache or attempt > 1:
            cache[stream] = list(client.read(stream))[-1].type
    report = edri.Append("reports", edri.Event(stream, cache[stream]))
    return [edri.Append(stream, edri.Event("booked"), expected=revision), report]


def book_in_process(url: str, token: str, revision: int, delivery: edri.Delivery) -> list[edri.Append]:
    return book(url, token, "process", revision, delivery.attempt)


def new_app(url: str, token: str) -> edri.App:
    app = edri.App([url], token=token)
    app.handler("process", types="go", backoff=[0.01], processes=1)(partial(book_in_process, url, token))

    @app.handler("handler", types="go", backoff=[0.01])
    def handle(revision: int, delivery: edri.Delivery) -> list[edri.Append]:
        return book(url, token, "handler", revision, delivery.attempt)

    @app.handler("delivered", types="first")
    def follow_event(_: object, delivery: edri.Delivery) -> edri.Append:
        return edri.Append("delivered", edri.Event("followed"), expected=delivery.event.revision)

    @app.tunnel("tunnel", types="tunnel", backoff=[0.01])
    async def commit(revision: int, tunnel: edri.HandlerTunnel) -> None:
        await tunnel.commit(*await asyncio.to_thread(book, url, token, "tunnel", revision, tunnel.delivery.attempt))
        await tunnel.commit(edri.CheckStream("tunnel", revision + 1))  # the revision of its own append

    @app.tunnel("ending", types="ending", backoff=[0.01])
    async def end(revision: int, tunnel: edri.HandlerTunnel) -> list[edri.Append]:
        return await asyncio.to_thread(book, url, token, "ending", revision, tunnel.delivery.attempt)

    @app.step(retry=edri.RetryPolicy(initial=0.01))
    def step(revision: int) -> None:
        edri.attempt().commit(*book(url, token, "step", revision, edri.attempt().number))

    @app.workflow()
    async def order(revision: int) -> None:
        await step(revision)

    return app


class RestoredWorker(AsyncCase):
    def append(self, type: str, *streams: str) -> None:
        client = self.connect(self.url, token=self.token)
        for stream in streams:
            client.append(stream, edri.Event(type))

    def book_all(self, revision: int) -> dict[str, object]:
        """Has each kind of work append an event after a revision, and returns the types that they have read."""
        client = self.connect(self.url, token=self.token)
        position = client.append("go", edri.Event("go", revision)).position
        with closing(client.follow("reports", start=position)) as reports:
            first = next(reports)  # so the worker is connected
            client.start("order", revision)
            for kind in "tunnel", "ending":
                with client.open_tunnel(edri.Event(kind, revision), kept=True) as tunnel:
                    list(tunnel)
            return {report.type: report.data for report in (first, *islice(reports, len(KINDS) - 1))}

    def restore_under_worker(self) -> None:
        self.assertEqual(self.book_all(1), dict.fromkeys(KINDS, "old"))
        control("/restore")
        self.append("new", *KINDS, *KINDS)
        self.assertEqual(self.book_all(2), dict.fromkeys(KINDS, "new"))
        # The revision of a delivered event needs no read.
        self.append("first", "delivered")
        client = self.connect(self.url, token=self.token)
        self.assertEqual(client.wait_handled("delivered", timeout=60), [])
        self.assertEqual([event.type for event in client.read("delivered")], ["first", "followed"])

    async def test_effects_need_a_revision_that_the_same_attempt_has_read(self) -> None:
        self.url, self.token = control("/restore").split()
        self.append("old", *KINDS)
        async with new_app(self.url, self.token).lifespan():
            await asyncio.to_thread(self.restore_under_worker)
