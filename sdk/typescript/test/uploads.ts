// Files of requests. The test plays the gateway; docs/web/sdk-uploads.md is tested with a real one.
import { deepEqual, match } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash, randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { env } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { type Delivery, eventType, handler, type Upload, work } from "edri";
import { take, test } from "./harness.js";

async function offer(key: string, content: Buffer, signal: AbortSignal): Promise<never> {
  const token = readFileSync(env.EDRI_TOKEN_FILE ?? "", "utf8").trim();
  const headers = { "Content-Type": "application/json", Authorization: "Bearer " + token };
  for (let piece = {}; ;) {
    const request = { method: "POST", headers, signal, body: JSON.stringify({ stream: "s", key, ...piece }) };
    const response = await fetch(`http://${env.EDRI_TEST_PROXY}/edri.v1.Files/Offer`, request);
    const { id, offset = 0, length = 0 } = await response.json();
    piece = { id, data: content.toString("base64", Number(offset), Number(offset) + length) };
  }
}

test("an uploaded file arrives whole or is an error", async (t) => {
  const content = randomBytes((1 << 20) + 5);
  const client = await t.faulty("Files/Read", "pass,lose");
  await t.consume<Upload>(async (delivery) => {
    const pieces = [];
    let failure = "";
    try {
      for await (const piece of client.readUpload(delivery, delivery.event.data)) pieces.push(piece);
    } catch (error) {
      failure = String(error);
    }
    const whole = Buffer.concat(pieces).toString("base64") === content.toString("base64");
    return [{ op: "respond", data: whole + failure }];
  });
  const stop = new AbortController();
  const offering = offer(t.name, content, stop.signal).catch(String);
  t.cleanups.push(
    () => offering,
    () => stop.abort(),
  );
  const upload = async (sha256: string, attributes = {}) =>
    (await t.client.call<string>(t.event({ size: content.length, sha256 }, { attributes }))).data;
  const digest = createHash("sha256").update(content).digest("hex");
  deepEqual(await upload(digest, { httpfiles: t.name }), "true");
  match(await upload("0".repeat(64), { httpfiles: t.name }), /^false.*SHA-256/);
  match(await upload(digest), /not uploaded with this request/);
});

// If the machine stalls, another attempt follows.
test("each piece of an upload starts the timeout anew", async (t) => {
  const content = randomBytes(1);
  const file = { name: "", type: "", size: 1, sha256: createHash("sha256").update(content).digest("hex") };
  const readSlowly = async (delivery: Delivery) => {
    for (let i = 0; i < 11; i++) {
      await take(t.client.readUpload(delivery, file));
      await sleep(200);
    }
    delivery.signal.throwIfAborted();
    return [{ op: "append" as const, stream: t.name + "/out", event: { type: "read" } }];
  };
  await t.consume(readSlowly, t.client, { timeoutMs: 1000 });
  const stop = new AbortController();
  void offer(t.name, content, stop.signal).catch(String);
  const options = { timeout: 1000, backoffMs: [100], maxDeliver: 100 };
  const hosted = handler(t.name + "/1", options).on(eventType(t.name), (_, delivery) => readSlowly(delivery));
  await new Promise<void>((onReady, onError) => {
    const working = work({ client: t.client, handlers: [hosted], signal: stop.signal, onReady }).catch(onError);
    t.cleanups.push(
      () => working,
      () => stop.abort(),
    );
  });
  await t.client.append(t.name, t.event(file, { attributes: { httpfiles: t.name } }));
  await take(t.client.follow({ stream: t.name + "/out" }), 2);
});
