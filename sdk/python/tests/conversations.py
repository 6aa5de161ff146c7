"""Plays the conversations of integration/tests/sdk/tunnel_drawn_test.go, as their caller and as their handler."""

from __future__ import annotations

import asyncio
import itertools
import json
import sys
from collections import deque
from typing import Any

import edri

NAME = sys.argv[1]
app = edri.App()


@app.tunnel(NAME, types=[NAME], backoff=[0.001], max_deliver=10)
async def serve(plan: dict, tunnel: edri.HandlerTunnel) -> None:
    attempt = plan["attempts"][min(tunnel.delivery.attempt, len(plan["attempts"])) - 1]
    calls = itertools.count(1)

    def count_call() -> None:
        if next(calls) == attempt["failsAt"]:
            raise edri.Retry("as drawn", None)

    if plan["greets"] and not tunnel.resumed:
        count_call()
        await tunnel.send("hello")
    queue: deque[tuple[int, int]] = deque()
    ended = False
    while not ended or queue:
        if not ended and len(queue) <= attempt["ahead"]:
            count_call()
            try:
                queue.append((await tunnel.receive(), tunnel.received))
            except EOFError:
                ended = True
            continue
        message, number = queue.popleft()
        answer = attempt["answers"][message]
        for word in answer["before"]:
            count_call()
            await tunnel.send(word)
        count_call()
        handled = edri.Event("handled", {"message": message, "words": answer["before"] + answer["with"]})
        through = number if attempt["names"] else None
        try:
            await tunnel.commit(edri.Append(plan["name"], handled), replies=answer["with"], through=through)
        except edri.Error:
            if attempt["swallows"]:
                return
            raise


async def call(client: edri.AsyncClient, plan: dict[str, Any]) -> dict[str, Any]:
    items: list[Any] = []
    on_restart = items.append if plan["caller"] == "restarts" else None
    tunnel = await client.open_tunnel(edri.Event(NAME, plan), kept=True, timeout=3600, on_restart=on_restart)
    heard = {"id": tunnel.id, "items": items}
    try:
        async with tunnel:
            for message in range(plan["messages"]):
                await tunnel.send(message)
            if plan["caller"] == "aborts":
                await tunnel.abort()
            elif plan["caller"] != "leaves":
                await tunnel.close_send()
                await tunnel.flush()
                async for word in tunnel:
                    items.append(word)
    except (edri.Error, edri.Problem) as error:
        heard["error"] = str(error)
    return heard


async def main() -> None:
    plans = json.loads(sys.stdin.readline())
    async with app.lifespan():
        calls = [call(app.client, plan) for plan in plans]
        print(json.dumps(await asyncio.gather(*calls)), flush=True)
        await asyncio.to_thread(sys.stdin.read)


asyncio.run(main())
