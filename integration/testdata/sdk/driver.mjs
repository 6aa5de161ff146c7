// Makes the call that its arguments name, for sdk_driver_test.go. driver.py does the same in Python.

import console from "node:console";
import { once } from "node:events";
import { argv, stdin } from "node:process";
import { Client } from "edri";

const [call, name, ...more] = argv.slice(2);
const client = new Client({ timeoutMs: 20_000, warn: (message) => console.log("warning:", message) });

if (call === "read") {
  let pause = more.includes("pause");
  for await (const event of client.read({ stream: name, reverse: more.includes("reverse") })) {
    console.log(String(event.revision));
    if (pause) await once(stdin.resume(), "end");
    pause = false;
  }
} else if (call === "follow") {
  for await (const event of client.follow({ stream: name })) {
    console.log(String(event.revision));
    if (event.type === "last") break;
  }
} else if (call === "get") {
  console.log((await client.get(name))?.value);
} else if (call === "subscribe") {
  await client.subscribe(name, { ...(more.length > 1 ? { types: more.slice(1) } : { remove: ["types"] }), orderingKey: "stream", maxDeliver: Number(more[0]) });
} else if (call === "copy") {
  const stop = new globalThis.AbortController();
  const copy = ({ event }) => {
    if (event.type === "last") stop.abort();
    return [{ op: "append", stream: name + "/consumed", event: { type: "copy", data: event.data } }];
  };
  for await (const { data } of client.read({ stream: name })) await client.append(name + "/read", { type: "copy", data });
  await client.subscribe(name, { streamPrefix: name, types: ["odd", "last"], orderingKey: "stream", maxDeliver: 1 });
  await client.consume(name, copy, { signal: stop.signal });
} else if (call === "oversize") {
  const stop = new globalThis.AbortController();
  const large = { op: "append", stream: "large", event: { type: "large", data: "x".repeat(900_000) } };
  const oversize = ({ event }) => (event.type === "last" ? stop.abort() : [large, large, large, large]);
  await client.subscribe(name, { streamPrefix: name, orderingKey: "stream", maxDeliver: 1 });
  await client.consume(name, oversize, { signal: stop.signal });
} else if (call === "fail") {
  const hasty = new Client({ timeoutMs: 4000, warn: () => {} });
  await hasty.append(name, { type: "t" }).catch((error) => console.log(error.message));
  await hasty.close();
}
await client.close();
