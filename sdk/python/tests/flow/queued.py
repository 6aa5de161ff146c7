"""The block of docs/guides/workflows/queues.md is a part of this file."""

from datetime import timedelta

import edri
from edri import flow

app = edri.App()

imports = app.queue("imports", at_once=50, at_once_per_key=1)
bank = app.queue("bank", rate=100, per=1)


@app.step(queue=bank)
def charge(customer: str) -> str:
    return "charged " + customer


@app.workflow(queue=imports, key_attribute="customer")
async def import_file(customer: str) -> str:
    return await charge.with_(key=customer, priority=1)(customer)


@app.workflow()
async def listens(count: int):
    return [await flow.receive("word") for _ in range(count)]


@app.step()
def tell(run: str):
    later = edri.AppendLater("reminders", edri.Event("due", "step"), delay=60)
    edri.attempt().commit(edri.Signal(run, "word", "step"), edri.Start(listens, 0, id="by-step"), later)


@app.workflow()
async def talks():
    other = await flow.spawn(listens, 3, id="other", priority=2, signal=("word", "start"))
    await flow.signal(other, "word", "code")
    await tell(other.id)
    await flow.emit_at(flow.now() + timedelta(hours=1), "reminders", edri.Event("due", "code"))
    try:
        await flow.signal("nobody", "word")
    except edri.Failure as failure:
        return [other.number > 0, failure.type, await flow.child(listens, 0, priority=1)]
