"""The program of sdk/conformance/README.md. With --plain, the workflows are not async."""

import asyncio
import os
import sys
import time

import conformance_applications
import conformance_cleanup
import conformance_errors
import conformance_races
import conformance_replays
import conformance_settling
import conformance_timeouts
import conformance_values
import edri
from edri import Failure, RetryPolicy, flow

app = edri.App(inherit=["tenant"])
PLAIN = "--plain" in sys.argv
MINUTE, HOUR = 60, 3600


def retry(attempts=None, **more):
    return RetryPolicy(attempts=attempts, initial=MINUTE, **more)


def begin(name):
    attempt = edri.attempt()
    if path := os.environ.get("EDRI_CONFORM_TRACE"):
        with open(path, "ab", buffering=0) as trace:
            trace.write(f"{attempt.effect_id} {name} {attempt.number}\n".encode())
    return attempt


def root():
    return edri.attempt().effect_id.partition("/")[0]


def note(value):
    edri.attempt().commit(edri.Append("ledger/" + root(), edri.Event("conform.recorded", value)))
    return value


@app.step()
async def echo(v):
    begin("echo")
    return v


@app.step()
def add(n: int) -> int:
    begin("add")
    return n + 1


@app.step()
def record(v):
    begin("record")
    return note(v)


@app.step()
def store(v):
    begin("store").commit(edri.Put(root(), v, bucket="conform"))
    return v


@app.step(retry=retry(2))
def misplace(v):
    begin("misplace").commit(edri.Put(root(), v, bucket="missing"))
    return note(v)


@app.step(retry=RetryPolicy(attempts=1))
def once(v):
    begin("once")
    time.sleep(0.02)
    return note(v)


@app.step(retry=retry())
def flaky(n):
    attempt = begin("flaky")
    note("tried")
    if attempt.number < n:
        raise Failure("not_yet")
    return "done"


@app.step(retry=retry(3, non_retryable=["fatal"]))
def fail(how):
    begin("fail")
    raise Failure(how["type"], "as asked", {"code": 7}, how.get("final", False))


@app.step(retry=retry(2))
def throw():
    begin("throw")
    raise ValueError("broken")


@app.step(retry=retry(2, pause=True))
def gate():
    begin("gate")
    raise Failure("closed")


@app.step(retry=retry())
def beat():
    attempt = begin("beat")
    n = (attempt.details or 0) + 1
    attempt.heartbeat(n)
    if n < 3:
        raise Failure("not_yet")
    return n


@app.step(timeout=0.1, retry=retry(2))
def slow():
    begin("slow").sleep(HOUR)


@app.step(heartbeat=0.1, retry=retry(2))
def silent():
    begin("silent").sleep(HOUR)


@app.step()
async def hang():
    begin("hang")
    await asyncio.sleep(HOUR)


@app.step()
def stubborn():
    begin("stubborn").canceled.wait()
    return note("finished")


conformance_cleanup.declare(app, record, stubborn, fail, echo)
conformance_settling.declare(app, begin, record, echo, stubborn)


def workflow(name, **options):
    """With --plain, a plain function drives the coroutine, and waits for each of its futures with get."""

    def declare(code):
        def plain(input):
            return drive(code(input))

        return app.workflow(name, **options)(plain if PLAIN else code)

    return declare


def drive(coroutine):
    try:
        future = coroutine.send(None)
        while True:
            future._asyncio_future_blocking = False
            try:
                future.get()
            except (Exception, asyncio.CancelledError):  # noqa: S110, BLE001
                pass  # the coroutine reads the future's outcome itself
            future = coroutine.send(None)
    except StopIteration as end:
        return end.value
    finally:
        coroutine.close()


async def gather(*awaitables):
    if not PLAIN:
        return await asyncio.gather(*awaitables)
    futures = [a if asyncio.isfuture(a) else flow.branch(drive, a) for a in awaitables]
    return [await future for future in futures]


async def or_type(future):
    try:
        return await future
    except Failure as failure:
        return failure.type
    except asyncio.CancelledError:
        return "edri.canceled"


@workflow("echo")
async def _(v):
    return v


@workflow("info")
async def _(_):
    info = flow.info()
    return {"id": info.id, "workflow": info.workflow, "version": info.version}


@workflow("steps")
async def _(count):
    n = 0
    for _ in range(count):
        n = await add(n)
    return n


@workflow("effects")
async def _(v):
    await record(1)
    await store(v)
    await record(2)
    return "done"


@workflow("refused")
async def _(_):
    return await or_type(misplace(1))


@workflow("once")
async def _(_):
    v = await or_type(once("paid"))
    await record("after")
    return v


@workflow("retry")
async def _(n):
    return await flaky(n)


@workflow("failure")
async def _(how):
    try:
        await fail(how)
    except Failure as failure:
        return {"type": failure.type, "message": failure.message, "details": failure.details}


@workflow("uncaught")
async def _(how):
    return await fail(how)


@workflow("thrown")
async def _(_):
    try:
        await throw()
    except Failure as failure:
        return "broken" in failure.message


@workflow("rejects")
async def _(_):
    raise Failure("rejected", "no", {"code": 7})


@workflow("bug")
async def _(_):
    await add(0)
    raise ValueError("a bug")


@workflow("gate")
async def _(_):
    return await gate()


@workflow("heartbeat")
async def _(_):
    return await beat()


@workflow("timeout")
async def _(which):
    return await or_type(slow() if which == "slow" else silent())


@workflow("parallel")
async def _(values):
    return await gather(*map(record, values))


@workflow("branches")
async def _(numbers):
    async def branch(n):
        return await add(await add(n))

    return await gather(*map(branch, numbers))


@workflow("race")
async def _(_):
    step = hang()
    await flow.first(step, flow.sleep(0.1))
    step.cancel()
    return await or_type(step)


@workflow("order")
async def _(hours):
    woken = []

    async def branch(h):
        await asyncio.sleep(h * HOUR)
        woken.append(h)

    await gather(*map(branch, hours))
    return await record(woken)


@workflow("sleep")
async def _(seconds):
    before = flow.now()
    await asyncio.sleep(seconds)
    return (flow.now() - before).total_seconds() >= seconds


@workflow("random")
async def _(_):
    v = f"{flow.random().random()} {round(flow.now().timestamp() * 1000)}"
    w = await echo(v)
    await flow.receive("go")
    return v == w


@workflow("signals")
async def _(count):
    return [await flow.receive("item") for _ in range(count)]


@workflow("approval")
async def _(_):
    try:
        return await flow.receive("approved", timeout=48 * HOUR)
    except TimeoutError:
        return "timeout"


@workflow("patient")
async def _(_):
    try:
        return await flow.receive("go", timeout=HOUR)
    except TimeoutError:
        await record("late")
        return await flow.receive("go")


@workflow("counter")
async def _(n):
    async def plus(d: int):
        nonlocal n
        await record(d)
        n += d
        return n

    def validate(d):
        if d < 0:
            raise Failure("negative")

    flow.on_query("value", lambda: n)
    flow.on_update("add", (lambda d: drive(plus(d))) if PLAIN else plus, validate=validate)
    await flow.receive("end")
    return n


@workflow("parent")
async def _(_):
    return [await flow.child("steps", 2), await or_type(flow.child("rejects"))]


@workflow("children")
async def _(inputs):
    return await gather(*(flow.child("steps", n) for n in inputs))


@workflow("cancel-child")
async def _(_):
    child = flow.child("signals", 1)
    await flow.receive("stop")
    child.cancel()
    return await or_type(child)


@workflow("event")
async def _(_):
    return (await flow.next_event("conform.paid", match={"/order": flow.info().id})).data


@workflow("request")
async def _(data):
    asked = flow.request("conform.tax", data, subject=flow.info().id, timeout=HOUR, retry=RetryPolicy(attempts=1))
    return await or_type(asked)


@workflow("saga")
async def _(_):
    for part in "ab":
        await record(part)
        flow.compensate(record, "undo " + part)
    if await flow.receive("go") == "fail":
        raise Failure("rejected", "no")
    return "done"


@workflow("cancel-step")
async def _(_):
    return await hang()


@workflow("stubborn")
async def _(_):
    await stubborn()
    flow.compensate(record, "undo")
    await flow.receive("never")


@workflow("continue")
async def _(items):
    items = [*(items or []), await flow.receive("item")]
    if len(items) == 3:
        return items
    raise flow.ContinueAsNew(items)


@workflow("version")
async def _(_):
    a = flow.version("extra", 0, 1)
    if a == 1:
        await add(0)
    await echo(None)
    return [a, flow.version("extra", 0, 1)]


@workflow("attributes", attributes={"stage": "string", "total": "number"})
async def _(_):
    flow.upsert(stage="packed", total=7)
    await flow.receive("go")
    flow.upsert(stage="shipped")


conformance_timeouts.declare(app, begin, note, echo, record)
conformance_values.declare(app, workflow, begin, note, record)
conformance_races.declare(workflow, record)
conformance_errors.declare(app, workflow, begin, slow, echo, add)
conformance_applications.declare(app, workflow, begin, record)
conformance_replays.declare(workflow, record, flaky)

if __name__ == "__main__":
    app.run()
