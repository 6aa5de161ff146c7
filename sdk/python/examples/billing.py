"""Makes one bill for each order, and answers requests for a price."""

from dataclasses import dataclass
from datetime import date
from decimal import Decimal

import edri


@edri.event("order.placed")
@dataclass
class OrderPlaced:
    total: Decimal
    due: date


@edri.event("bill.made")
@dataclass
class Bill:
    total: Decimal
    tax: Decimal


@edri.event("price.asked", response=Bill)
@dataclass
class PriceAsked:
    total: Decimal


app = edri.App()


@app.handler("billing", concurrency=16, ordering_key="stream")
async def bill(order: OrderPlaced, delivery: edri.Delivery) -> list[edri.Op]:
    if order.total < 0:
        raise edri.Reject(f"total {order.total} is negative")
    return [
        edri.Append("bills", Bill(order.total, order.total / 5)),
        edri.Put("status/" + delivery.event.stream, "billed"),
    ]


@app.handler("prices", processes=2)
def price(asked: PriceAsked) -> Bill:
    if asked.total > 1000:
        raise edri.Problem(422, "too much", "ask for at most 1000")
    return Bill(asked.total, asked.total / 5)


if __name__ == "__main__":
    app.run()
