"""Books payments. From VERSION 1 on, it books refunds too."""

import os

import edri

app = edri.App()


@app.handler("books", types=["paid"] if os.environ["VERSION"] == "0" else ["paid", "refunded"])
def book(delivery: edri.Delivery) -> None:
    print(delivery.effect_id)


app.run()
