// Runs workflows of three steps with DBOS. The arguments are a Unix socket and the URL of a PostgreSQL database.
// A POST of {"clients":N,"seconds":S} measures in this process, and its answer is the runs a second.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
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

async function measure({ clients, seconds }) {
  const began = performance.now();
  const elapsed = () => (performance.now() - began) / 1000;
  let runs = 0;
  const client = async () => {
    for (; elapsed() < seconds; runs++) {
      const result = await steps(3);
      if (result !== 3) throw new Error(`a run of 3 steps returned ${result}`);
    }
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
