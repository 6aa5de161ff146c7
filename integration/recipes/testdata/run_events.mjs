// Prints what the SDK makes of each run event. run_events.py does the same.
import process from "node:process";
import { Client, Failure, parseRunEvent, runEventTypes } from "edri";

const client = new Client();
const rows = [];
for await (const event of client.read({ types: runEventTypes })) {
  const e = parseRunEvent(event);
  const error = e.error ?? new Failure("");
  const run = [e.kind, e.workflow, e.run.id, e.run.number, e.status, e.paused, e.blocked];
  rows.push([...run, e.reason, e.previous, e.input, e.result, error.type, error.message, error.details]);
}
process.stdout.write(JSON.stringify(rows));
await client.close();
