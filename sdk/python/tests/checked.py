"""Type checkers must report exactly the lines that end in "refused". This file is not run."""

from datetime import datetime, timedelta
from typing import Optional

import edri
from edri import flow

app = edri.App()


@app.step(timeout=timedelta(minutes=1), retry=edri.RetryPolicy(initial=timedelta(seconds=2)))
def refund(order: str, cents: int = 0) -> None: ...


class Mailer:
    undo = refund

    @app.step()
    def send(self, to: str) -> int:
        return len(to)

    async def welcome(self) -> int:
        await self.undo("o-1")
        await self.send(7)  # refused
        return await self.send("ann")


@app.workflow(attributes={"customer": str, "total": int, "due": datetime, "stage": "string"})
async def research(topic: str) -> int:
    flow.compensate(refund, "o-1", cents=7)
    flow.compensate(lambda: refund("o-1"))
    flow.compensate(refund, 7)  # refused
    flow.compensate(refund)  # refused
    flow.compensate(refund, "o-1", euros=7)  # refused
    await flow.sleep(timedelta(days=1))
    await flow.sleep("1d")  # refused
    await flow.child(tidy, 7)
    await flow.child(tidy, "all")  # refused
    await flow.spawn(tidy, "all")  # refused
    return len(topic)


@app.workflow()
async def tidy(days: Optional[int]) -> None: ...  # noqa: FA100


@app.workflow()
def ping() -> str:
    return "pong"


def blocking(client: edri.Client) -> int:
    client.start(tidy)
    client.start("research", 7, id="r")
    client.wait(client.start(ping)).upper()
    client.start(research, 7)  # refused
    client.start(research)  # refused
    client.start(research, "tea", reuse="sometimes")  # refused
    client.wait(client.start(research, "tea")).upper()  # refused
    return client.wait(client.start(research, "tea", id="r", delay=1))


async def concurrent(client: edri.AsyncClient) -> int:
    await client.start(ping, id="p", delay=timedelta(hours=1))
    await client.start(research, 7)  # refused
    return await client.wait(await client.start(research, "tea"))
