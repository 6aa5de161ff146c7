"""Python's side of `make bench ARGS='-only languages'`. integration/bench/languages.go explains the roles."""

import asyncio
import os
import sys
import threading
import time

import edri
from edri import flow

UNDER_WAY = 64


def work():
    app = edri.App(runs=20_000)

    @app.step()
    async def add(n):
        return n + 1

    @app.workflow("bench-steps")
    async def steps(count):
        n = 0
        flow.on_query("n", lambda _: n)
        for _ in range(count):
            n = await add(n)
        return n

    @app.workflow("bench-held")
    async def held(_):
        return await flow.receive("end")

    app.run()


async def append(seconds):
    count, began = 0, time.monotonic()

    async def produce(client, stream):
        nonlocal count
        while time.monotonic() - began < seconds:
            await client.append(stream, edri.Event("bench.language", {"text": "x" * 100}))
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


def lost(name):
    app = edri.App()

    def say(word):
        os.write(1, word.encode() + b"\n")

    def calls():
        writer, reader = edri.Client(), edri.Client()
        do = {"write": lambda: writer.append(name, edri.Event("lost", 1)), "read": lambda: reader.get(name)}
        for word in map(str.strip, sys.stdin):
            threading.Thread(target=lambda word=word: (do[word](), say(word))).start()

    def tail():
        for _ in edri.Client().follow(name + "-tail"):
            say("tail")

    def consume():
        edri.Client().consume(name + "-consume", lambda _: say("consume"))

    @app.handler(name + "-handler", types=[name + "-handler"])
    async def take(_):
        say("handler")

    @app.step()
    async def add(n):
        return n + 1

    @app.workflow(name)
    async def one(n):
        return await add(n)

    for target in (calls, tail, consume):
        threading.Thread(target=target, daemon=True).start()
    app.run()


if sys.argv[1] == "work":
    work()
elif sys.argv[1] == "lost":
    lost(sys.argv[2])
elif sys.argv[1] == "append":
    asyncio.run(append(float(sys.argv[2])))
else:
    handle(float(sys.argv[2]), sys.argv[3], int(sys.argv[4]))
