from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from contextvars import ContextVar

import edri
from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.db import close_old_connections, connections

from .models import Invoice, Order

app = edri.App(inherit=["tenant"], steps=10)  # each running step may hold a database connection
client = edri.Client()
tenant: ContextVar[str | None] = ContextVar("tenant")


@app.around
def scope(work: edri.Work) -> Iterator[None]:
    close_old_connections()
    token = tenant.set((work.memo or {}).get("tenant"))
    try:
        yield
    finally:
        tenant.reset(token)


@app.around(only_async=True)
async def async_scope(work: edri.Work) -> AsyncIterator[None]:
    async with ThreadSensitiveContext():  # type: ignore[no-untyped-call]
        try:
            yield
        finally:
            await sync_to_async(connections.close_all)()


@app.step()
def create_invoice(order_id: int) -> None:
    Invoice.objects.get_or_create(order_id=order_id, tenant=tenant.get())


@app.step()
async def mark_billed(order_id: int) -> None:
    await Order.objects.filter(pk=order_id, tenant=tenant.get()).aupdate(billed=True)


@app.workflow()
async def bill(order_id: int) -> None:
    await create_invoice(order_id)
    await mark_billed(order_id)


def start_billing(order: Order) -> None:
    client.start(bill, order.pk, id=f"bill-{order.pk}", conflict="use", memo={"tenant": order.tenant})
