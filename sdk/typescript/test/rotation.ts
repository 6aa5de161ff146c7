import { rejects } from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { env } from "node:process";
import { test } from "./harness.js";

test("a replaced token file is used at once", async (t) => {
  const file = env.EDRI_TOKEN_FILE ?? "";
  const rotated = `${file}.${Math.random()}`;
  writeFileSync(rotated, "deleted");
  t.cleanups.push(() => rmSync(rotated));
  env.EDRI_TOKEN_FILE = rotated;
  const client = t.connect({});
  env.EDRI_TOKEN_FILE = file;
  await rejects(client.put(t.name, 1), { code: "unauthenticated" });
  writeFileSync(rotated, readFileSync(file));
  await client.put(t.name, 1);
});
