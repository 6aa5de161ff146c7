"""Fulfils orders with a workflow, and makes their invoices with an event handler."""

from dataclasses import dataclass

import edri
from edri import flow

app = edri.App()


@dataclass
class Order:
    id: str
    total: int


@edri.event("order.shipped")
@dataclass
class OrderShipped:
    order: str
    total: int


@edri.event("invoice.made")
@dataclass
class InvoiceMade:
    order: str
    total: int


# A step may run again after a crash, but the events that it commits are stored exactly once.
@app.step(timeout=10, retry=edri.RetryPolicy(attempts=5))
def charge(order: Order) -> None:
    # Call your bank here, with edri.attempt().effect_id as the idempotency key.
    edri.attempt().commit(edri.Append(f"order/{order.id}", edri.Event("order.charged", order)))


@app.step()
def refund(order: Order) -> None:
    # The charge may have had no effect. Look for it at your bank here, and return if there is none.
    edri.attempt().commit(edri.Append(f"order/{order.id}", edri.Event("order.refunded", order)))


@app.step()
def ship(order: Order) -> None:
    edri.attempt().commit(edri.Append(f"order/{order.id}", OrderShipped(order.id, order.total)))


# A workflow continues where it left off after a crash. Its side effects belong in steps.
@app.workflow(version=1)
async def fulfil(order: Order) -> str:
    flow.compensate(refund, order)  # if the run fails or is canceled, even during the charge
    await charge(order)
    approver = await flow.receive("approved", str, timeout=48 * 3600)
    await ship(order)
    return f"shipped, approved by {approver}"


# A handler's effects are committed together with the acknowledgement of its event.
@app.handler("invoices")
def make_invoice(shipped: OrderShipped) -> edri.Append:
    return edri.Append("invoices", InvoiceMade(shipped.order, shipped.total))


if __name__ == "__main__":
    app.run()
