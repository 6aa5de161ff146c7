// Makes traced calls for TestTypeScriptWorkers, whose worker is the program of docs/operate/traces.md.

import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { trace } from "@opentelemetry/api";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import { BatchSpanProcessor, NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import { Client } from "edri";

const provider = new NodeTracerProvider({ spanProcessors: [new BatchSpanProcessor(new OTLPTraceExporter())] });
provider.register();
const client = new Client({ warn() {} });

function price({ attempt }) {
  if (attempt === 1) throw new RangeError("hush");
  return [
    { op: "respond", data: 7 },
    { op: "start", workflow: "ship", input: 3 },
  ];
}

function start() {
  return client.start("ship", 1).catch((error) => {
    assert.equal(error.code, "not_found"); // until the worker has come
    return setTimeout(100).then(start);
  });
}

await trace.getTracer("test").startActiveSpan("buy", async (span) => {
  await client.wait(await start());
  await client.append("s", { type: "order.placed", data: 2 });
  await client.append("own", { type: "stated", attributes: { tracestate: "mine=1" } });
  const ops = [
    { op: "append", stream: "s", event: { type: "noted" } },
    { op: "start", workflow: "ship", input: 4, id: "once" },
  ];
  assert.ok((await client.commit(ops, { idempotencyKey: "k" })) >= (await client.commit(ops, { idempotencyKey: "k" })));
  await client.subscribe("prices", { types: ["price.ask"], backoffMs: [10] });
  const stop = new AbortController();
  const consuming = client.consume("prices", price, { signal: stop.signal });
  assert.equal((await client.call({ type: "price.ask", data: 1 })).data, 7);
  stop.abort();
  await consuming;
  span.end();
});
await client.close();
await provider.shutdown();
