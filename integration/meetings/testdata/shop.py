"""Starts a run for each order, and charges it. From VERSION 1 on, a fee comes first."""

import json
import os
import threading
import urllib.error
import urllib.request

import edri
from edri import flow

app = edri.App()
HAS_FEE = os.environ["VERSION"] != "0"


def book(piece):
    key = {"webhook-id": edri.attempt().effect_id}
    try:
        urllib.request.urlopen(urllib.request.Request(os.environ["BANK"], json.dumps(piece).encode(), key)).close()
    except urllib.error.HTTPError as error:
        raise edri.Failure("NoAnswer", str(error), final=True) from error


@app.step()
def reserve(piece):
    return piece


@app.step()
def fee(piece):
    book("fee of " + piece)


@app.step()
def charge(piece):
    edri.attempt().commit(edri.Append("receipts", edri.Event("piece.booked", piece)))
    book(piece)


@app.workflow()
async def fulfil(piece):
    await reserve(piece)
    if HAS_FEE and flow.version("fee", 0, 1) == 1:
        await fee(piece)
    await charge(piece)


def start(delivery):
    return [edri.Start("fulfil", delivery.event.data, id=delivery.event.data)]


threading.Thread(target=edri.Client().consume, args=("billing", start), daemon=True).start()
app.run()
