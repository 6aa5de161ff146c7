"""The Python client of the rolling upgrade. It runs with the last release's SDK."""

import itertools
import os
import sys
import threading
import time
import traceback

import edri
from edri import flow

PACE = 0.2  # leaves processor time to the other tests

app = edri.App(defaults="0.7")


@app.handler("python", types=["python.placed"])
def handle(order: dict[str, str]) -> edri.Op:
    return edri.Append("load/handled", edri.Event("handled", order))


@app.step()
def record(stage: str, order: str) -> None:
    edri.attempt().commit(edri.Append("load/" + stage, edri.Event(stage, {"id": order})))


@app.workflow(name="python")
async def fulfil(order: str) -> None:
    await record("charged", order)
    await flow.receive("approved", str)
    await record("shipped", order)


def place_orders() -> None:
    with edri.Client(defaults="0.7") as client:
        for number in itertools.count(1):
            order = f"python-{number}"
            client.append("load/placed", edri.Event("python.placed", {"id": order}))
            run = client.start(fulfil, order, id=order)
            client.signal(run, "approved", "yes")
            client.wait(run)
            sys.stdout.write(f"finished {order}\n")
            sys.stdout.flush()
            time.sleep(PACE)


def exit_at_error(failed: threading.ExceptHookArgs) -> None:
    traceback.print_exception(failed.exc_type, failed.exc_value, failed.exc_traceback)
    os._exit(1)


threading.excepthook = exit_at_error
threading.Thread(target=place_orders, daemon=True).start()
app.run()
