// edri's side of `make bench ARGS='-only output'`. It answers like integration/bench/peers/typescript/dbos.mjs.
import { createServer } from "node:http";
import { argv } from "node:process";
import { json } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { Client, step, work, workflow } from "edri";

const speak = step("speak", async (tokens, attempt) => {
  for (let i = 0; i < tokens; i++) {
    await setImmediate(); // a model's tokens arrive one by one
    attempt.output("token ");
  }
});
const stream = workflow("bench-output", 1, (ctx, tokens) => ctx.run(speak, tokens));
const client = new Client();

async function runStream(tokens) {
  const run = await client.start(stream, tokens);
  let read = 0;
  for await (const part of client.output(run)) read = (part.replaces ? 0 : read) + part.items.length;
  if (read !== tokens) throw new Error(`read ${read} of ${tokens} tokens`);
}

async function measure({ clients, seconds, tokens }) {
  const began = performance.now();
  const elapsed = () => (performance.now() - began) / 1000;
  let runs = 0;
  const repeat = async () => {
    for (; elapsed() < seconds; runs++) await runStream(tokens);
  };
  await Promise.all(Array.from({ length: clients }, repeat));
  return runs / elapsed();
}

const server = createServer((request, response) => {
  void json(request).then(async (load) => response.end(String(await measure(load))));
});
server.keepAliveTimeout = 0; // the connection rests while DBOS is measured
server.listen(argv[2]);
await work({ client, workflows: [stream], steps: [speak] });
