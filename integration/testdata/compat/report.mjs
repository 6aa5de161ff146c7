// A reporter for node:test. It writes the results of a release's tests to the file EDRI_TEST_RESULTS.
import { writeFileSync } from "node:fs";
import { env } from "node:process";
import { inspect } from "node:util";

export default async function* report(events) {
  const results = [];
  for await (const { type, data } of events) {
    if (type === "test:diagnostic") yield `${data.message}\n`;
    if (type !== "test:pass" && type !== "test:fail") continue;
    const { error } = data.details;
    results.push({ test: data.name, failures: error ? [inspect(error.cause ?? error)] : [], skipped: Boolean(data.skip) });
    yield `${type} ${data.name}\n`;
  }
  writeFileSync(env.EDRI_TEST_RESULTS, JSON.stringify(results));
}
