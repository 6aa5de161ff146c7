// The erasure of an owner, in a test cluster. It needs the compiled SDK, and the program edri.
import { deepEqual, equal, notEqual, ok, rejects } from "node:assert/strict";
import { test } from "node:test";
import { workflow } from "edri";
import { testCluster } from "edri/testing";

const idle = workflow("idle", 1, (ctx) => ctx.sleep("1h"));

test("an owner is shown and erased", async (t) => {
  const cluster = await testCluster({ workflows: [idle] });
  t.after(() => cluster.close());
  const { client } = cluster;
  for (const owner of ["customer/c-3", "customer/c-30"]) {
    await client.append(owner + "/orders", { type: "placed" });
    await client.put(owner + "/address", "here");
    await client.putBlob(new Uint8Array(3), { name: owner });
  }
  await client.put("legacy-3", "there");
  await client.start(idle, undefined, { id: "customer/c-3/idle" });
  const keys = ["default/legacy-3"];

  const { counts } = await client.showOwner("customer/c-3", { keys });
  deepEqual([counts.events, counts.keys, counts.openRuns, counts.blobBytes, counts.schedules], [1, 2, 1, 3, 0]);
  await rejects(client.eraseOwner("customer/c-3"), { code: "check_failed" });
  const receipt = await client.eraseOwner("customer/c-3", { keys, openRuns: "terminate" });

  deepEqual([receipt.phase, receipt.counts.blobs], ["done", 1]);
  ok(receipt.unreached.some(({ kind }) => kind === "backups"));
  ok(receipt.finished >= receipt.started);
  deepEqual(await client.waitErased("customer/c-3"), receipt);
  deepEqual(await Array.fromAsync(client.entries(), ({ key }) => key), ["customer/c-30/address"]);
  equal((await client.showOwner("customer/c-3")).counts.blobs, 0);
  notEqual((await client.eraseOwner("customer/c-30", { wait: false })).phase, "done");
  equal((await client.waitErased("customer/c-30")).counts.events, 1);
});
