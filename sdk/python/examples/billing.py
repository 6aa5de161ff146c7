"""Makes one bill for each order, and answers requests for a price."""

import edri


def handle(delivery: edri.Delivery):
    order = delivery.event
    total = order.data["total"]
    if total < 0:
        raise edri.Reject(f"total {total} is negative")
    bill = {"total": total, "tax": total // 5}
    if order.type == "price.asked":
        return [edri.Respond(bill)]
    return [
        edri.Append("bills", edri.Event("bill.made", bill)),
        edri.Put("status/" + order.stream, "billed"),
    ]


with edri.Client() as client:
    client.subscribe("billing", types=["order.placed", "price.asked"])
    client.consume("billing", handle, concurrency=4)
