"""A worker whose values an earlier SDK has changed or refused. Such SDKs have recorded the histories beside it."""

import os
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Union

import edri

app = edri.App()


@dataclass
class Approved:
    pass


@dataclass
class Declined:
    reason: str


@dataclass
class Fraud(Declined):
    score: int


@dataclass
class Invoice:
    total: int = field(init=False, default=0)


Outcome = Union[Approved, Declined]
Price = float if "SHOP_FLOATS" in os.environ else Decimal


@app.step()
def charge() -> tuple[Outcome, Invoice, Decimal]:
    invoice = Invoice()
    invoice.total = 70
    return Declined("no funds"), invoice, Decimal("2.50")


@app.step()
def report(declined: Declined) -> None:
    pass


@app.step()
def quote() -> Price:
    return Decimal("2.50")


@app.workflow()
async def fulfil() -> str:
    outcome, invoice, price = await charge()
    seen = f"{outcome} {invoice} {price}"
    if seen == "Approved() Invoice(total=0) 2.5":
        await report(Fraud("stolen", 9))
    return seen


@app.workflow()
async def offer() -> str:
    price = await quote()
    await edri.flow.receive("go")
    await edri.flow.sleep(1)
    return f"{price} {await quote()}"


@app.workflow()
async def retreats() -> None:
    for _ in range(2):
        try:
            await report(Fraud("stolen", 9))
        except ValueError as refusal:
            await edri.flow.sleep(1)
            await report(Declined(str(refusal)))


if __name__ == "__main__":
    app.run()
