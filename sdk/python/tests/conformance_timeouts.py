"""The steps and workflows of scenarios/timeouts.yaml and isolation.yaml."""

import asyncio
import threading

from edri import Failure, RetryPolicy, flow

HOUR, DAY = 3600, 86400


def declare(app, begin, note, echo, record):
    releases = {}

    def release_of(attempt):
        return releases.setdefault(attempt.run, threading.Event())

    @app.step()
    def blocked(_):
        release_of(begin("blocked")).wait()
        return note("late")

    @app.step()
    def release(_):
        release_of(begin("release")).set()

    @app.workflow()
    async def outlast(_):
        try:
            return await asyncio.wait_for(blocked(None), 0.1)
        except asyncio.TimeoutError:
            await release(None)
            await record("after")
            return "timeout"

    @app.workflow("queue-timeout")
    async def queue_timeout(_):
        daily = app.queue("daily", rate_per_key=1, per=DAY)
        queued = echo.with_(queue=daily, key=flow.info().id, total_timeout=HOUR, slot_timeout=HOUR)
        began = flow.now()
        try:
            while True:
                await queued(None)
        except Failure as failure:
            return [failure.type, (flow.now() - began).total_seconds() < DAY]

    @app.workflow("many-waits")
    async def many_waits(_):
        got = []

        async def take():
            got.append(await flow.receive("item"))

        for _ in range(200):
            flow.branch(take)
        await flow.until(lambda: len(got) == 3)
        return got

    @app.workflow()
    async def votes(kinds: list[str]) -> list[int]:
        got: list[int] = []

        async def collect() -> None:
            after = flow.info().position
            for kind in kinds:
                if kind == "signal":
                    got.append(await flow.receive("item"))
                    continue
                vote = await flow.next_event("conform.voted", match={"/run": flow.info().id}, after=after)
                got.append(vote.data["n"])
                after = vote.position

        try:
            await asyncio.wait_for(collect(), HOUR)
        except asyncio.TimeoutError:
            got.append(0)
        return got

    @app.workflow()
    async def neighbour(other):
        await echo(None)
        await flow.spawn(other, id=flow.info().id + "/other")
        await flow.sleep(HOUR)
        return await echo(1)

    @app.workflow()
    async def stuck(_):
        while True:
            await flow.until(lambda: True)

    @app.workflow()
    async def greedy(_):
        _timers = [flow.sleep(DAY) for _ in range(200_000)]

    @app.workflow()
    async def clog(_):
        limited = blocked.with_(timeout=0.1, retry=RetryPolicy(attempts=1))
        await asyncio.gather(*(limited(None) for _ in range(100)), return_exceptions=True)
        return await release(None)
