// Pauses, retries, resets, histories and causes of runs.
import { deepEqual, match, rejects } from "node:assert/strict";
import { Failure, type RetryPolicy, type Run, step, work, workflow } from "edri";
import { type Case, take, test } from "./harness.js";

/** Starts a run whose step pay meets a fault until the run reaches some event. */
async function begin(t: Case, fault = "", retry: RetryPolicy = {}) {
  const paid: string[] = [];
  const book = step("book", () => 0);
  const pay = step("pay", { retry }, (_: undefined, { effectId }) => {
    paid.push(effectId);
    if (fault) throw new Failure(fault, "no", { final: fault === "declined" });
    return paid.length;
  });
  const order = workflow(t.name, 1, async (ctx) => {
    await ctx.run(book);
    const receipt = await ctx.run(pay, undefined);
    await ctx.receive("go");
    return receipt;
  });
  const stop = new AbortController();
  const working = work({ client: t.client, workflows: [order], steps: [book, pay], signal: stop.signal });
  t.cleanups.push(
    () => working,
    () => stop.abort(),
  );
  const reaches = async (kind: string, times = 1) => {
    await take(t.client.follow({ stream: "run/" + t.name, types: ["edri.workflow." + kind] }), times);
    fault = "";
  };
  return { run: await t.client.start(order, undefined, { id: t.name }), paid, reaches };
}

async function finish<T>({ client }: Case, run: Run<T>): Promise<T> {
  await client.signal(run, "go");
  return client.wait(run);
}

test("a paused run keeps its signals", async ({ client, name }) => {
  const run = await client.start("divide", 12);
  await client.pause(run, "audit");
  await client.signal(run, "by", 4);
  const state = await client.describe(run);
  deepEqual([state?.paused, state?.note], [true, "audit"]);
  await client.resume(run.id);
  deepEqual(await client.wait(run), 3);
  for (const call of ["pause", "resume", "retry"] as const) await rejects(client[call](name), { code: "not_found" });
  await rejects(take(client.history(name)), { code: "not_found" });
});

test("a retry keeps the effect id and survives a lost answer", async (t) => {
  const { run, paid, reaches } = await begin(t, "declined");
  await reaches("failed");
  match((await t.client.previewRetry(run)).repeats.join(), /pay/);
  const faulty = await t.faulty("Workflows/Retry", "lose");
  deepEqual(await finish(t, await faulty.retry(run, { step: "pay" })), 2);
  deepEqual(new Set(paid).size, 1);
});

test("a step with an unknown outcome can be given its result", async (t) => {
  const { run, paid, reaches } = await begin(t, "edri.outcome_unknown", { attempts: 1 });
  await reaches("failed");
  await rejects(t.client.retry(run), { code: "check_failed" });
  const [name] = Object.keys((await t.client.previewRetry(run)).undecided);
  const results = { [name]: 7 };
  deepEqual([await finish(t, await t.client.retry(run, { results })), paid.length], [7, 1]);
});

test("a paused step with an unknown outcome must be named", async (t) => {
  const { run, reaches } = await begin(t, "edri.outcome_unknown", { attempts: 1, pause: true });
  await reaches("paused");
  await rejects(t.client.resume(run), /--repeat/);
  await rejects(t.client.retry(run), /--repeat/);
  deepEqual(await t.client.retry(run, { repeat: ["pay"] }), run);
  deepEqual(await finish(t, run), 2);
});

test("a risk refuses a repair until it is accepted", async (t) => {
  const { run, reaches } = await begin(t, "declined", { attempts: 1 });
  await reaches("failed");
  match(String((await t.client.previewRetry(run)).risks.repeat), /at most once/);
  await rejects(t.client.retry(run), { code: "check_failed" });
  const again = await t.client.retry(run, { strict: true, accept: ["repeat"] });
  await t.client.terminate(again);
  await rejects(t.client.reset(again, { step: "pay", repeat: ["pay"] }), { code: "check_failed" });
  await finish(t, await t.client.reset(again, { step: "pay", repeat: ["pay"], accept: ["decided"] }));
});

test("a backoff can be ended", async (t) => {
  const { run, reaches } = await begin(t, "busy", { initial: "1h" });
  await reaches("step.failed");
  await t.client.retryNow(run);
  deepEqual(await finish(t, run), 2);
});

test("a reset repeats the later work and keeps the earlier history", async (t) => {
  const { run, paid, reaches } = await begin(t);
  await reaches("step.completed", 2);
  await finish(t, run);
  match((await t.client.previewReset(run, { seq: 2 })).repeats.join(), /^(?!.*book).*pay/);
  await rejects(t.client.reset(run, { step: "ship" }), { code: "not_found" });
  await rejects(t.client.reset(run, { step: "pay", seq: 1 }), /exactly one/);
  const again = await (await t.faulty("Workflows/Reset", "lose")).reset(run, { step: "pay" });
  deepEqual([await t.client.wait(again), new Set(paid).size], [2, 2]);
  const results = async (each: Run, kind = "step.completed") => {
    const events = await take(t.client.history<{ result: number }>(each));
    return events.filter(({ type }) => type.endsWith(kind)).map(({ data }) => data.result);
  };
  deepEqual(await results(run), [0, 1]);
  deepEqual(await results(again), [0, 2]);

  const last = await t.client.reset(again, { revision: 1, dropSignals: true });
  deepEqual(await results(last, "signal.received"), []);
  deepEqual(await finish(t, last), 3);
});

test("starts with the same cause have the same effect ids", async (t) => {
  const { run, paid } = await begin(t);
  await finish(t, run);
  for (const cause of ["invoice 1", "invoice 1", "invoice 2", undefined, undefined])
    await finish(t, await t.client.start(t.name, undefined, { cause }));
  const firstUses = paid.map((id) => paid.indexOf(id));
  deepEqual(firstUses, [0, 1, 1, 3, 4, 5]);
});
