// documents.js work             runs a worker of pipeline.ts
// documents.js submit ID FILE   starts a run, and prints its summary while the worker writes it
//
// Compile it with: npx tsc --noCheck --module nodenext documents.ts
// To approve the text: edri workflow signal ID decision --input '{"by": "desk 1", "approved": true}'
import { readFileSync } from "node:fs";
import { argv } from "node:process";
import { Client, work } from "edri";
import { review, steps } from "./pipeline.js";

const [command, id, file] = argv.slice(2);
const client = new Client({ source: "/documents" });

if (command === "work") {
  await work({ client, workflows: [review], steps });
} else if (command === "submit" && file) {
  await client.start(review, { id, text: readFileSync(file, "utf8") }, { id, reuse: "never" });
  let begun = false;
  for await (const part of client.output(id)) {
    if (part.replaces && begun) console.log("The summary starts over:");
    begun = true;
    for (const sentence of part.items) console.log(sentence);
    if (part.done) break;
  }
} else {
  throw new Error("usage: documents.js work | submit ID FILE");
}
await client.close();
