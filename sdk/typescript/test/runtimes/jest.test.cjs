/* eslint-disable @typescript-eslint/no-require-imports -- require is under test */
/* global test, expect */
const edri = require("edri");
const { testCluster } = require("edri/testing");
const program = require("./program.cjs");

test("client", () => program.useClient(edri));
test("worker", () => program.useWorker(edri));

test("virtual time", async () => {
  const nap = edri.workflow("nap", 1, (ctx) => ctx.sleep("30d").then(() => ({ rested: true })));
  const cluster = await testCluster({ workflows: [nap] });
  try {
    expect(await cluster.result(await cluster.client.start(nap))).toStrictEqual({ rested: true });
  } finally {
    await cluster.close();
  }
});
