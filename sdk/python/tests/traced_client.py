"""Makes traced calls for TestPythonMakesSpans, whose worker is the program of docs/operate/traces.md."""

import asyncio
import time

import edri
from opentelemetry import trace
from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor

provider = TracerProvider()
provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter()))
trace.set_tracer_provider(provider)


async def price(delivery):
    await asyncio.sleep(0)
    if delivery.attempt == 1:
        raise ValueError("hush")
    return [edri.Respond(7), edri.Start("ship", 3)]


async def ask():
    async with edri.AsyncClient() as client:
        await client.subscribe("prices", types="price.ask", backoff=[0.01])
        consuming = asyncio.create_task(client.consume("prices", price))
        assert (await client.call(edri.Event("price.ask", 1))).data == 7
        consuming.cancel()
        await asyncio.wait([consuming])


def start(client):
    while True:
        try:
            return client.start("ship", 1)
        except edri.Error as error:
            assert error.code == "not_found", error  # until the worker has come
            time.sleep(0.1)


with trace.get_tracer("test").start_as_current_span("buy"), edri.Client() as client:
    client.wait(start(client))
    client.append("s", edri.Event("order.placed", 2))
    client.append("own", edri.Event("stated", 1, attributes={"tracestate": "mine=1"}))
    ops = edri.Append("s", edri.Event("noted", 1)), edri.Start("ship", 4, id="once")
    assert client.commit(*ops, idempotency_key="k") >= client.commit(*ops, idempotency_key="k")
    asyncio.run(ask())
