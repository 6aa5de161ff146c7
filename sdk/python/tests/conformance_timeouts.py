"""The steps and workflows of scenarios/timeouts.yaml."""

import asyncio
import threading

from edri import Failure, flow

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
