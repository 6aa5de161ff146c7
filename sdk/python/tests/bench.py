"""Python's side of `make bench ARGS='-only steps,versions,scale'`. integration/bench/languages.go explains the roles."""

import asyncio
import os
import sys
import time
from collections.abc import AsyncIterable, Awaitable, Callable
from pathlib import Path
from random import getrandbits, uniform
from statistics import median_high

import edri
from edri import flow

UNDER_WAY = 64
PIECE_BYTES = 100_000


def work():
    app = edri.App(runs=20_000)

    @app.step()
    async def add(n):
        return n + 1

    @app.workflow(os.environ.get("BENCH_WORKFLOW", "bench-steps"))
    async def steps(count):
        n = 0
        flow.on_query("n", lambda _: n)
        for _ in range(count):
            n = await add(n)
        return n

    app.run()


def order():
    return {
        "customer": f"c-{getrandbits(17)}",
        "total": getrandbits(17),
        "currency": "EUR",
        "items": [{"sku": f"{getrandbits(48):012x}", "count": 1 + getrandbits(3), "price": getrandbits(13)}],
        "note": f"{getrandbits(32):08x}",
    }


async def append(seconds):
    count, began = 0, time.monotonic()

    async def produce(client, stream):
        nonlocal count
        while time.monotonic() - began < seconds:
            await client.append(stream, edri.Event("bench.language", order()))
            count += 1

    async with edri.AsyncClient() as client:
        await asyncio.gather(*(produce(client, f"bench/{i}") for i in range(UNDER_WAY)))
    print(count / (time.monotonic() - began))


def handle(seconds, subscription, most):
    app, count, began = edri.App(), 0, 0

    @app.handler(subscription, types=["bench.language"], concurrency=UNDER_WAY)
    async def take(_):
        nonlocal count, began, most
        count, began = count + 1, began or time.monotonic()
        if most and (count == most or time.monotonic() - began > seconds):
            print(count / (time.monotonic() - began))
            most = 0
            app.stop()

    app.run()


async def median_nanoseconds(clients, seconds, call):
    latencies, end = [], time.monotonic() + seconds

    async def repeat(client):
        while time.monotonic() < end:
            await asyncio.sleep(uniform(0, seconds / 10))
            began = time.monotonic_ns()
            await call(client)
            latencies.append(time.monotonic_ns() - began)

    await asyncio.gather(*map(repeat, clients))
    return median_high(latencies)


async def trips(seconds):
    clients = [edri.AsyncClient() for _ in range(32)]
    await median_nanoseconds(clients, 3, lambda client: client.put("bench.trip", 1))  # they choose their node
    calls = (
        lambda client: client.append("bench/0", edri.Event("bench.language", order())),
        lambda client: client.get("bench.trip"),
        lambda client: client.call(edri.Event("bench.trip", 1)),
    )
    print([await median_nanoseconds(some, seconds, call) for call in calls for some in (clients[:1], clients)])
    await asyncio.gather(*(client.close() for client in clients))


async def count_of(items: AsyncIterable[object], most: int = 0) -> int:
    count = 0
    async for _ in items:
        count += 1
        if count == most:
            break
    return count


async def scale(case: str, name: str, n: int, file: str) -> None:
    client = edri.AsyncClient()

    def event(type: str = "bench.order") -> edri.Event:
        return edri.Event(type, [order() for _ in range(7)])

    async def each(call: Callable[[str], Awaitable[object]]) -> int:
        numbers = iter(range(n))

        async def repeat() -> None:
            for i in numbers:
                await call(f"{name}/o/{i * 2654435761 % 2**32:08x}")

        await asyncio.gather(*(repeat() for _ in range(UNDER_WAY)))
        return n

    async def consume() -> int:
        stop, handled = asyncio.Event(), 0

        async def handle(_: edri.Delivery) -> None:
            nonlocal handled
            handled += 1
            if handled == n:
                stop.set()

        await client.consume(name, handle, concurrency=UNDER_WAY, stop=stop)
        return handled

    async def complete(item: str) -> None:
        await client.wait(await client.start("bench.steps", 3, id=item))

    async def get_blob() -> int:
        return sum([len(piece) async for piece in client.read_blob(Path(f"{file}.id").read_text())]) // PIECE_BYTES

    async def put_blob() -> int:
        with await asyncio.to_thread(Path(file).open, "rb") as content:
            return (await client.put_blob(content, name=name)).size // PIECE_BYTES

    async def show_owner() -> int:
        return (await client.show_owner(f"{name}/o")).counts.keys

    async def lock(item: str) -> None:
        await client.delete(item, expected=await client.put(item, "holder", expected=0, ttl=30))

    async def talk(kept: bool) -> int:
        async with await client.open_tunnel(edri.Event("bench.talk", 0), kept=kept) as tunnel:
            for _ in range(n):
                await tunnel.send(event().data)
            await tunnel.close_send()
            return await count_of(tunnel)

    async def read_output() -> int:
        return sum([len(part.items) async for part in client.output(name)])

    cases: dict[str, Callable[[], Awaitable[int]]] = {
        "events/read": lambda: count_of(client.read(stream_prefix=f"{name}/")),
        "events/append": lambda: each(lambda item: client.append(item, event())),
        "searches/where": lambda: count_of(client.read(where="data.rare=true")),
        "types/validate": lambda: each(lambda item: client.append(item, event())),
        "keys/list": lambda: count_of(client.entries(name)),
        "changes/watch": lambda: count_of(client.watch(name, start=1), n),
        "keys/put": lambda: each(lambda item: client.put(item, event().data)),
        "keys/lock": lambda: each(lock),
        "subscriptions/consume": consume,
        "tunnels/live": lambda: talk(kept=False),
        "tunnels/kept": lambda: talk(kept=True),
        "requests/call": lambda: each(lambda item: client.call(event("bench.asked"), stream=item)),
        "delayed/append": lambda: each(lambda item: client.append_later(item, event(), delay=3600)),
        "schedules/create": lambda: each(lambda item: client.schedule(item, edri.Append(item, event()), every=86400)),
        "runs/list": lambda: count_of(client.runs()),
        "runs/start": lambda: each(complete),
        "signals/send": lambda: each(lambda _: client.signal(name, "item", event().data)),
        "output/read": read_output,
        "history/read": lambda: count_of(client.history(name)),
        "blobs/get": get_blob,
        "blobs/put": put_blob,
        "owners/show": show_owner,
    }
    async with client:
        began = time.process_time_ns()
        print(await cases[case](), time.process_time_ns() - began)


if sys.argv[1] == "work":
    work()
elif sys.argv[1] == "scale":
    asyncio.run(scale(sys.argv[2], sys.argv[3], int(sys.argv[4]), sys.argv[5]))
elif sys.argv[1] == "append":
    asyncio.run(append(float(sys.argv[2])))
elif sys.argv[1] == "trips":
    asyncio.run(trips(float(sys.argv[2])))
else:
    handle(float(sys.argv[2]), sys.argv[3], int(sys.argv[4]))
