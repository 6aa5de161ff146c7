// Runs workflows of three steps with DBOS. The arguments are a Unix socket and the URL of a PostgreSQL database.
// A POST of {"clients":N,"seconds":S} measures in this process, and its answer is the runs a second.
// With "tokens":T, each run instead streams T tokens from a step to a reader.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { DBOS } from "@dbos-inc/dbos-sdk";

const [socket, systemDatabaseUrl] = process.argv.slice(2);

const add = DBOS.registerStep(async (n) => n + 1, { name: "add" });
const steps = DBOS.registerWorkflow(
  async (count) => {
    let n = 0;
    for (let i = 0; i < count; i++) n = await add(n);
    return n;
  },
  { name: "steps" },
);

const speak = DBOS.registerStep(
  async (tokens) => {
    for (let i = 0; i < tokens; i++) {
      await setImmediate(); // a model's tokens arrive one by one
      await DBOS.writeStream("answer", "token ");
    }
    await DBOS.closeStream("answer");
  },
  { name: "speak" },
);
const stream = DBOS.registerWorkflow((tokens) => speak(tokens), { name: "stream" });

async function runSteps() {
  const result = await steps(3);
  if (result !== 3) throw new Error(`a run of 3 steps returned ${result}`);
}

async function runStream(tokens) {
  const run = await DBOS.startWorkflow(stream)(tokens);
  const read = [];
  for await (const token of DBOS.readStream(run.workflowID, "answer")) read.push(token);
  await run.getResult();
  if (read.length !== tokens) throw new Error(`read ${read.length} of ${tokens} tokens`);
}

async function measure({ clients, seconds, tokens }) {
  const began = performance.now();
  const elapsed = () => (performance.now() - began) / 1000;
  let runs = 0;
  const client = async () => {
    for (; elapsed() < seconds; runs++) await (tokens ? runStream(tokens) : runSteps());
  };
  await Promise.all(Array.from({ length: clients }, client));
  return runs / elapsed();
}

DBOS.setConfig({
  name: "edri-bench",
  systemDatabaseUrl,
  systemDatabaseSchemaName: "dbos_typescript",
  enableOTLP: false,
  logLevel: "warn",
});
await DBOS.launch();
const server = createServer(async (request, response) => response.end(String(await measure(await json(request)))));
server.keepAliveTimeout = 0; // the connection rests while other systems are measured
server.listen(socket);
