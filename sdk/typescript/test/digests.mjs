// Compares the SDK's digests with the host's. The argument is the path of sdk/conformance/digests.json.
import { deepEqual, ok } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { digestOf, sizeOf } from "../dist/src/values/input-digest.js";

const vectors = JSON.parse(readFileSync(process.argv[2], "utf8"));
ok(vectors.length > 0);
for (const { name, input, hash, sum, bytes } of vectors) {
  deepEqual({ ...digestOf(name, input), bytes: sizeOf(input) }, { hash, sum, bytes }, input);
}
