// Blobs in a test cluster. They need the compiled SDK, and the program edri.
// integration/tests/sdk/blobs_test.go kills a node during a put.
import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash, randomBytes } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { createReadStream, mkdtempSync, openAsBlob, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { step, workflow } from "edri";
import { testCluster } from "edri/testing";
import { Transport } from "../dist/src/transport.js";

const chunk = 256 << 10;

const render = step("render", (size, attempt) => attempt.putBlob(Buffer.alloc(size, "x"), { type: "text/plain" }));
const shout = step("shout", (text, attempt) => {
  async function* loud() {
    for await (const piece of attempt.client.readBlob(text)) yield Buffer.from(Buffer.from(piece).toString().toUpperCase());
  }
  return attempt.putBlob(loud(), { type: text.type, withRun: attempt.runId });
});
const report = workflow("report", 1, async (ctx, size) => ctx.run(shout, await ctx.run(render, size)));

const news = new EventEmitter();
const putLate = step("putLate", async (when, attempt) => {
  async function* untilCanceled() {
    yield Buffer.alloc(chunk);
    news.emit("waits");
    await once(attempt.signal, "abort");
  }
  const data = when === "during" ? untilCanceled() : await Array.fromAsync(untilCanceled());
  const put = (when === "client" ? attempt.client : attempt).putBlob(data, { name: attempt.runId, signal: new AbortController().signal });
  news.emit("put", await put.catch((error) => error));
});
const late = workflow("late", 1, (ctx, when) => ctx.run(putLate, when));

const cluster = await testCluster({ workflows: [report, late], steps: [render, shout, putLate] });
const { client } = cluster;
const folder = mkdtempSync(join(tmpdir(), "blobs-"));
after(() => cluster.close());
after(() => rmSync(folder, { recursive: true }));

const read = async (blob) => Buffer.concat(await Array.fromAsync(client.readBlob(blob)));

async function uploads() {
  const request = { method: "POST", headers: { "Content-Type": "application/json" }, body: "{}" };
  const usage = await (await fetch(cluster.url + "/edri.v1.Blobs/GetUsage", request)).json();
  ok(usage.quota);
  return Number(usage.uploads ?? 0);
}

test("each size arrives whole", async () => {
  for (const size of [0, 1, chunk, chunk + 1, 4 * chunk, 5 * chunk + 7]) {
    const content = randomBytes(size);
    const blob = await client.putBlob(content, { name: "sizes" });
    deepEqual(blob, { id: "sizes/" + createHash("sha256").update(content).digest("hex"), size, type: "application/octet-stream" });
    ok(content.equals(await read(blob)));
  }
});

test("each source gives the same bytes", async () => {
  const content = randomBytes(chunk + 1000);
  const path = join(folder, "file");
  writeFileSync(path, content);
  const pieces = [content.subarray(0, 9), new Uint8Array(), content.subarray(9)];
  const sources = [pieces, createReadStream(path), await openAsBlob(path), new Response(content).body];
  for (const [i, source] of sources.entries()) {
    ok(content.equals(await read((await client.putBlob(source, { name: `sources/${i}` })).id)));
  }
});

test("a step returns a blob, and the next step reads it", async () => {
  const blob = await cluster.result(await client.start(report, 4 << 20, { id: "customer/c-3/report" }));
  match(blob.id, /^customer\/c-3\/report\/[0-9a-f]{64}$/);
  equal(blob.type, "text/plain");
  ok(Buffer.alloc(4 << 20, "X").equals(await read(blob)));
});

test("a canceled attempt stores no blob, even with a signal of its own", async () => {
  for (const when of ["before", "during", "client"]) {
    const waits = once(news, "waits");
    const put = once(news, "put");
    const run = await client.start(late, when, { id: `late/${when}` });
    await waits;
    await client.terminate(run);
    match(String((await put)[0]), /the attempt was interrupted/);
    equal(await uploads(), 0);
  }
});

test("a deleted or expired blob is not found", async () => {
  const deleted = await client.putBlob(Buffer.from("a"), { name: "deleted" });
  const expiring = await client.putBlob(Buffer.from("a"), { name: "expiring", ttlMs: 3_600_000 });
  await client.deleteBlob(deleted);
  await client.deleteBlob(deleted.id);
  await rejects(read(deleted), { code: "not_found" });
  await cluster.advance("59m");
  equal(String(await read(expiring)), "a");
  await cluster.advance("2m");
  await rejects(read(expiring), { code: "not_found" });
});

test("a failed put leaves nothing", async () => {
  const name = "failed";
  function* broken() {
    yield Buffer.alloc(chunk + 1);
    throw new Error("the source broke");
  }
  const huge = join(folder, "huge");
  writeFileSync(huge, "");
  truncateSync(huge, 2 ** 30 + 1);
  await rejects(client.putBlob(broken(), { name }), /the source broke/);
  await rejects(client.putBlob(createReadStream(join(folder, "missing")), { name }), { code: "ENOENT" });
  await rejects(client.putBlob(["text"], { name }), /without an encoding/);
  await rejects(client.putBlob("file.pdf", { name }), /createReadStream/);
  await rejects(client.putBlob(Buffer.from("a")), /attempt\.putBlob/);
  await rejects(client.putBlob(await openAsBlob(huge), { name }), { code: "too_large" });
  equal(await uploads(), 0);
});

test("corrupt bytes are an error before the last piece", async (t) => {
  const blob = await client.putBlob(Buffer.alloc(4 * chunk + 1), { name: "corrupt" });
  const { call } = Transport.prototype;
  t.mock.method(Transport.prototype, "call", async function (...args) {
    const answer = await call.apply(this, args);
    return answer.data ? { ...answer, data: "B" + answer.data.slice(1) } : answer;
  });
  const pieces = client.readBlob(blob);
  equal((await pieces.next()).value.length, 4 * chunk);
  await rejects(pieces.next(), { code: "internal" });
});

test("an iterable with a member stream, such as a request of node:http2, is no file", async () => {
  const request = Object.assign([Buffer.from("body")], { stream: {} });
  ok((await read(await client.putBlob(request, { name: "http2" }))).equals(Buffer.from("body")));
});
