// Declared errors and timeouts. The cluster replays each run after every turn.
import { deepEqual, rejects, throws } from "node:assert/strict";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Context, Failure, type Run, step, TimeoutError, workflow } from "edri";
import { testCluster } from "edri/testing";

class Declined extends Error {
  readonly type = "card";
  readonly at = new Date();

  constructor(readonly missing: number) {
    super(`${missing} is missing`);
  }
}
class Stolen extends Declined {}
class Expired extends Declined {}
class Closed extends Failure {}
const Namesake = class Declined extends Error {};

const callBank = () => new Error("refused");
const errors: Record<string, Error> = {
  declined: new Declined(2),
  stolen: new Stolen(3),
  expired: new Expired(4),
  closed: new Closed("closed", "come back", { details: 7 }),
  namesake: new Namesake("other"),
  wrapped: new Error("the bank is down", { cause: callBank() }),
};
const retry = { attempts: 2 };
const fail = step("fail", { retry, throws: [Declined, Stolen, Closed] }, (name: string) => Promise.reject(errors[name]));
const hang = step("hang", { retry }, (_: null, { signal }) => sleep(2 ** 31 - 1, undefined, { signal }));

class Blocked extends Error {}
const block = step("block", { retry: { attempts: 2, nonRetryable: ["Blocked"] } }, () => Promise.reject(new Blocked("no")));
const blocks = workflow("blocks", 1, (ctx, { list }: { list?: null }) => ctx.run(block, undefined, { retry: { nonRetryable: list } }));
const readsDate = workflow("reads-date", 1, (ctx) => ctx.run(fail, "declined").catch((error) => String(error.at)));

const uncaught = workflow("uncaught", 1, (ctx) => ctx.run(fail, "declined"));
const catches = workflow("catches", 1, (ctx, name: string) =>
  ctx.run(fail, name).catch((error) => {
    const classes = [Failure, Declined, Stolen, Closed, TimeoutError].filter((c) => error instanceof c);
    return [...classes.map((c) => c.name), error.message, error.missing ?? error.details].join();
  }),
);

function waitTooLong(ctx: Context, option: string): Promise<unknown> {
  if (option === "child") return ctx.child("late", "signal", { timeout: "1s" });
  if (option === "signal") return ctx.receive("never", { timeout: "1h" });
  return ctx.run(hang, null, { [option]: 20 });
}
const late = workflow("late", 1, waitTooLong);
const patient = workflow("patient", 1, (ctx, option: string) =>
  waitTooLong(ctx, option).catch((e) => e instanceof TimeoutError && [e.name, e.option, e.message].join()),
);

const workflows = [uncaught, catches, late, patient, blocks, readsDate];
const cluster = await testCluster({ workflows, steps: [fail, hang, block], warn: String });
const { client } = cluster;
after(() => cluster.close());

async function attempts(run: Run): Promise<number> {
  let count = 0;
  for await (const { type } of client.history(run)) if (type.endsWith("step.failed")) count++;
  return count;
}

test("a declared error keeps its class and fields, and is not retried", async () => {
  for (const [name, want] of Object.entries({
    declined: ["Failure,Declined,2 is missing,2", 1],
    stolen: ["Failure,Declined,Stolen,3 is missing,3", 1],
    expired: ["Failure,Declined,4 is missing,4", 1],
    closed: ["Failure,Closed,come back,7", 1],
    namesake: ["Failure,other,", 2],
  })) {
    const run = await client.start(catches, name);
    deepEqual([await cluster.result(run), await attempts(run)], want);
  }
});

test("a run is paused if it reads a field that a declared error has lost", async () => {
  await rejects(cluster.result(await client.start(readsDate)), /paused.*thrown.js:\d+: .*Declined has lost its field at/s);
});

test("nonRetryable takes the name of a class, unless a call removes the list", async () => {
  for (const [list, want] of [[undefined, 1], [null, 2]] as const) {
    const run = await client.start("blocks", { list });
    await rejects(cluster.result(run), { type: "Blocked", message: "no" });
    deepEqual(await attempts(run), want);
  }
});

test("the history has the program's frames of a failed step", async () => {
  const run = await client.start(catches, "declined");
  await cluster.result(run);
  const files: unknown[] = [];
  for await (const { type, data } of client.history(run))
    if (type.endsWith("step.failed")) files.push((data as { stack: string }).stack.match(/\w+(?=\.[jt]s:)|node:/g));
  deepEqual(files, [["thrown"]]);
});

test("the frames of a failed step begin with those of its cause", async () => {
  const run = await client.start(catches, "wrapped");
  await cluster.result(run);
  const first: unknown[] = [];
  for await (const { type, data } of client.history(run))
    if (type.endsWith("step.failed")) first.push(/at (\w+)/.exec((data as { stack: string }).stack)?.[1]);
  deepEqual(first, ["callBank", "callBank"]);
});

test("uncaught errors and timeouts fail the run, which can be retried", async () => {
  for (const [run, want] of [
    [await client.start(uncaught), { type: "Declined", message: "2 is missing", details: undefined }],
    [await client.start(late, "timeout"), { type: "edri.timeout", message: "step hang exceeded its option timeout" }],
  ] as const) {
    await rejects(cluster.result(run), want);
    await rejects(cluster.result(await client.retry(run)), want);
  }
});

test("wrong declarations are refused", async () => {
  for (const classes of [[Error], [Failure], [Declined, Namesake]])
    throws(() => step("wrong", { throws: classes }, String), /throws/);
});

test("a timeout names its option", async () => {
  const result = async (option: string) => cluster.result(await client.start(patient, option));
  for (const option of ["timeout", "totalTimeout", "heartbeat"])
    deepEqual(await result(option), `TimeoutError,${option},step hang exceeded its option ${option}`);
  deepEqual(await result("child"), "TimeoutError,timeout,child late exceeded its option timeout");
  deepEqual(await result("signal"), "Failure,,no signal never within 1h");
});

test("a step that gets no slot names slotTimeout", async () => {
  const options = { slotTimeout: 20, retry: { nonRetryable: ["edri.timeout"] } };
  const crowded = workflow("crowded", 1, (ctx) =>
    Promise.race([1, 2].map(() => ctx.run(hang, null, options))).catch((error) => error.message),
  );
  const small = await testCluster({ workflows: [crowded], steps: [hang], concurrency: 1, warn: String });
  try {
    deepEqual(await small.client.wait(await small.client.start(crowded)), "step hang exceeded its option slotTimeout");
  } finally {
    await small.close();
  }
});
