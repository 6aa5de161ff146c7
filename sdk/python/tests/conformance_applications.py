"""The part of the suite's program for batches, large inputs, middleware and output."""

import contextvars

import edri
from edri import flow

HOUR = 3600

current_scope = contextvars.ContextVar("scope")


def declare(app, workflow, begin, record):
    @app.around
    def name_scope(work):
        tenant = work.memo.get("tenant", "") if isinstance(work.memo, dict) else ""
        current_scope.set(f"{work.name}:{tenant}")
        yield

    @app.step(retry=edri.RetryPolicy(initial=60))
    def measure(text):
        if begin("measure").number == 1:
            raise edri.Failure("not_yet")
        return len(text)

    @app.step()
    def scope():
        begin("scope")
        return current_scope.get()

    @workflow("large-input")
    async def _(size):
        try:
            return await measure("x" * size)
        except edri.Failure as failure:
            return failure.type

    @workflow("batch")
    async def _(_):
        return await flow.receive_batch("item", max=3, quiet=2 * HOUR, within=3 * HOUR)

    @workflow("tenant")
    async def _(depth):
        if not depth:
            return [await scope(), flow.info().memo]
        return await flow.child("tenant", depth - 1, memo={"tenant": "acme", "other": 1} if depth == 2 else None)

    @workflow("pass-signal")
    async def _(_):
        for v in 1, 2:
            await flow.spawn("take-one", id=flow.info().id + "/taker", conflict="use", signal=("item", v), pass_signal=True)
        await flow.sleep(3 * HOUR)

    @workflow("take-one")
    async def _(_):
        v = await flow.receive("item")
        await flow.sleep(HOUR)
        return await record(v)

    declare_output(app, workflow, begin)


def declare_output(app, workflow, begin):
    @app.step(retry=edri.RetryPolicy(initial=0.01))
    def speak():
        attempt = begin("speak")
        if attempt.number == 1:
            attempt.output("a1")
            with edri.Client() as client:
                while not list(client.read("output/" + attempt.run, limit=1)):
                    attempt.sleep(0.01)
            raise edri.Failure("not_yet")
        for item in "b1", "b2", "b3":
            attempt.output(item)
        return "b1b2b3"

    @app.step()
    async def read_output(id, after):
        begin("read_output")
        try:
            return [vars(part) async for part in app.client.output(id, after=after)]
        except edri.Error as error:
            raise edri.Failure(error.code, error.message, final=True) from None

    @workflow("output")
    async def _(_):
        return await speak()

    @workflow("read_output")
    async def _(input):
        return await read_output(input["id"], input.get("after"))
