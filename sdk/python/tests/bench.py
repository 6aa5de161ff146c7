"""Python's side of `make bench ARGS='-only steps,versions'`. integration/bench/languages.go explains the roles."""

import asyncio
import os
import sys
import time
from random import getrandbits, uniform
from statistics import median_high

import edri
from edri import flow

UNDER_WAY = 64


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


if sys.argv[1] == "work":
    work()
elif sys.argv[1] == "append":
    asyncio.run(append(float(sys.argv[2])))
elif sys.argv[1] == "trips":
    asyncio.run(trips(float(sys.argv[2])))
else:
    handle(float(sys.argv[2]), sys.argv[3], int(sys.argv[4]))
