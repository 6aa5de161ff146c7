"""The worker of test_worker.py and of integration/tests/sdk/python_flow_test.go. Files in the folder steer its steps."""

import asyncio
import logging
import multiprocessing
import os
import sys
import time
from pathlib import Path

import edri
from edri import flow

logging.basicConfig(level=logging.INFO)
app = edri.App(grace=float(os.environ.get("GRACE", "600")), stuck_after=float(os.environ.get("STUCK_AFTER", "600")))


def note(file):
    with open(file, "a") as notes:
        print(os.getpid(), file=notes)


@app.step(retry=edri.RetryPolicy(attempts=1))
def pay(name: str) -> int:
    note(name + ".began")
    while not Path(name + ".go").exists():
        time.sleep(0.01)
    edri.attempt().commit(edri.Append("paid/" + edri.attempt().run, edri.Event("paid")))
    return os.getpid()


@app.step()
async def echo(value):
    return value


@app.step()
def fork():
    child = multiprocessing.get_context("fork").Process(target=time.sleep, args=[600])
    child.start()
    child.terminate()
    child.join()
    return child.exitcode


@app.workflow()
async def payment(name: str) -> int:
    return await pay(name)


@app.workflow()
async def echoes(value):
    return await echo(value)


@app.workflow()
async def forks():
    return await fork()


@app.workflow()
async def spins():
    while True: pass  # the stuck line


@app.workflow()
async def debugged():
    breakpoint()  # noqa: T100
    return await echo("continued")


@app.workflow()
async def changes():
    if os.environ.get("CHANGED"):
        await asyncio.sleep(1)  # the changed line
    await echo(1)
    flow.on_query("waits", lambda: True)
    await flow.receive("go")


async def web(scope, receive, send):
    """An ASGI application that only has a lifespan."""
    await receive()
    async with app.lifespan():
        await send({"type": "lifespan.startup.complete"})
        await receive()
    await send({"type": "lifespan.shutdown.complete"})


def fork_server():
    """Imports the App, and then forks two workers, as gunicorn --preload does."""
    children = [multiprocessing.get_context("fork").Process(target=app.run) for _ in range(2)]
    for child in children:
        child.start()
    sys.stdin.read()


if __name__ == "__main__":
    {"run": app.run, "serve": lambda: asyncio.run(app.serve()), "fork": fork_server}[sys.argv[1]]()
