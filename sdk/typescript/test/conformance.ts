// The program of the conformance suite. sdk/conformance/README.md specifies each step and workflow.
import { appendFileSync } from "node:fs";
import { env } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type Attempt,
  type Context,
  Failure,
  type Step,
  type StepOptions,
  step,
  work,
  type Workflow,
  workflow,
} from "edri";
import { applicationFlows, setScope } from "./conformance-applications.js";
import { errorFlows } from "./conformance-errors.js";
import { raceFlows } from "./conformance-races.js";
import { cleanupWorkflows } from "./conformance-cleanup.js";
import { settlingWorkflows } from "./conformance-settling.js";
import { valueFlows } from "./conformance-values.js";
import { timeoutFlows } from "./conformance-timeouts.js";
import { replayFlows } from "./conformance-replays.js";

const steps: Step[] = [];
const workflows: Workflow[] = [];

function traced<In, Out>(name: string, options: StepOptions, run: (input: In, attempt: Attempt) => Out | Promise<Out>) {
  const defined = step(name, options, (input: In, attempt) => {
    const file = env.EDRI_CONFORM_TRACE;
    if (file) appendFileSync(file, `${attempt.effectId} ${name} ${attempt.number}\n`);
    return run(input, attempt);
  });
  steps.push(defined);
  return defined;
}

function flow<In>(name: string, code: (ctx: Context, input: In) => Promise<unknown>): void {
  workflows.push(workflow(name, 1, code));
}

const root = (attempt: Attempt) => attempt.effectId.split("/")[0];
const retried = (attempts?: number) => ({ retry: { attempts, initial: "1m" } }) as const;

function write<T>(data: T, attempt: Attempt): T {
  attempt.commit({ op: "append", stream: "ledger/" + root(attempt), event: { type: "conform.recorded", data } });
  return data;
}

function put<T>(bucket: string, value: T, attempt: Attempt): T {
  attempt.commit({ op: "put", bucket, key: root(attempt), value, contentType: "application/json" });
  return value;
}

const waits = (_: null, { signal }: Attempt) => sleep(2 ** 31 - 1, undefined, { signal });

function typeOf(error: unknown): string {
  if (error instanceof Failure) return error.type;
  throw error;
}

const echo = traced("echo", {}, (value: unknown) => value);
const add = traced("add", {}, (n: number) => n + 1);
const record = traced("record", {}, write<unknown>);
const store = traced("store", {}, (value: unknown, attempt) => put("conform", value, attempt));
const misplace = traced("misplace", retried(2), (value: unknown, attempt) =>
  put("missing", write(value, attempt), attempt),
);
const once = traced("once", { retry: { attempts: 1 } }, async (value: string, attempt) => {
  await sleep(20);
  return write(value, attempt);
});
const flaky = traced("flaky", retried(), (n: number, attempt) => {
  write("tried", attempt);
  if (attempt.number < n) throw new Failure("not_yet");
  return "done";
});
type Asked = { type: string; final?: boolean };
const fail = traced("fail", { retry: { ...retried(3).retry, nonRetryable: ["fatal"] } }, ({ type, final }: Asked) => {
  throw new Failure(type, "as asked", { details: { code: 7 }, final });
});
const throws = traced<null, null>("throw", retried(2), () => {
  throw new Error("broken");
});
const gate = traced<null, null>("gate", { retry: { ...retried(2).retry, pause: true } }, () => {
  throw new Failure("closed");
});
const beat = traced("beat", retried(), (_: null, attempt) => {
  const n = Number(attempt.details ?? 0) + 1;
  attempt.heartbeat(n);
  if (n < 3) throw new Failure("not_yet");
  return n;
});
const slow = traced("slow", { timeout: 100, ...retried(2) }, waits);
const silent = traced("silent", { heartbeat: 100, ...retried(2) }, waits);
const hang = traced("hang", {}, waits);
const stubborn = traced("stubborn", {}, async (_: null, attempt) => {
  await waits(null, attempt).catch(() => {});
  return write("finished", attempt);
});

traced("inflate", {}, (length: number) => "x".repeat(length));

workflows.push(...cleanupWorkflows(steps), ...settlingWorkflows(steps));
flow("echo", async (_, input) => input);
flow("info", async ({ info }) => ({ id: info.id, workflow: info.workflow, version: info.version }));
flow("steps", async (ctx, count: number) => {
  let n = 0;
  for (let i = 0; i < count; i++) n = await ctx.run(add, n);
  return n;
});
flow("effects", async (ctx, input) => {
  await ctx.run(record, 1);
  await ctx.run(store, input);
  await ctx.run(record, 2);
  return "done";
});
flow("refused", (ctx) => ctx.run(misplace, 1).catch(typeOf));
flow("once", async (ctx) => {
  const value = await ctx.run(once, "paid").catch(typeOf);
  await ctx.run(record, "after");
  return value;
});
flow("retry", (ctx, n: number) => ctx.run(flaky, n));
flow("failure", (ctx, asked: Asked) =>
  ctx.run(fail, asked).catch(({ type, message, details }: Failure) => ({ type, message, details })),
);
flow("uncaught", (ctx, asked: Asked) => ctx.run(fail, asked));
flow("thrown", (ctx) => ctx.run(throws, null).catch((error: Failure) => error.message.includes("broken")));
flow("rejects", async () => {
  throw new Failure("rejected", "no", { details: { code: 7 } });
});
flow("bug", async (ctx) => {
  await ctx.run(add, 0);
  throw new Error("a bug");
});
flow("gate", (ctx) => ctx.run(gate, null));
flow("heartbeat", (ctx) => ctx.run(beat, null));
flow("timeout", (ctx, name: string) => ctx.run(name === "slow" ? slow : silent, null).catch(typeOf));
flow("parallel", (ctx, values: unknown[]) => Promise.all(values.map((value) => ctx.run(record, value))));
flow("group", (ctx, values: unknown[]) => Promise.all(values.map(async (value) => ctx.run(record, value))));
flow("branches", (ctx, numbers: number[]) =>
  Promise.all(numbers.map(async (n) => ctx.run(add, await ctx.run(add, n)))),
);
flow("race", async (ctx) => {
  const stop = new AbortController();
  const hanging = ctx.run(hang, null, stop);
  await Promise.race([hanging, ctx.sleep(100)]);
  stop.abort();
  return hanging.catch(typeOf);
});
flow("order", async (ctx, hours: number[]) => {
  const list: number[] = [];
  await Promise.all(hours.map((h) => ctx.sleep(`${h}h`).then(() => list.push(h))));
  return ctx.run(record, list);
});
flow("sleep", async (ctx, seconds: number) => {
  const before = ctx.now();
  await ctx.sleep(`${seconds}s`);
  return ctx.now().getTime() - before.getTime() >= seconds * 1000;
});
flow("random", async (ctx) => {
  const value = `${ctx.random()} ${ctx.now().getTime()}`;
  const echoed = await ctx.run(echo, value);
  await ctx.receive("go");
  return value === echoed;
});
flow("signals", async (ctx, count: number) => {
  const items = [];
  while (items.length < count) items.push(await ctx.receive("item"));
  return items;
});

function ifTimedOut(then: () => unknown) {
  return (error: unknown) => (typeOf(error) === "edri.timeout" ? then() : Promise.reject(error));
}

flow("approval", (ctx) => ctx.receive("approved", { timeout: "48h" }).catch(ifTimedOut(() => "timeout")));
flow("patient", (ctx) => {
  const late = () => ctx.run(record, "late").then(() => ctx.receive("go"));
  return ctx.receive("go", { timeout: "1h" }).catch(ifTimedOut(late));
});
flow("counter", async (ctx, n: number) => {
  const validate = (d: number) => {
    if (d < 0) throw new Failure("negative");
  };
  ctx.onQuery("value", () => n);
  ctx.onUpdate("add", (d: number) => ctx.run(record, d).then(() => (n += d)), { validate });
  await ctx.receive("end");
  return n;
});
flow("parent", async (ctx) => [await ctx.child("steps", 2), await ctx.child("rejects", null).catch(typeOf)]);
flow("children", (ctx, inputs: number[]) => Promise.all(inputs.map((input) => ctx.child("steps", input))));
flow("cancel-child", async (ctx) => {
  const stop = new AbortController();
  const child = ctx.child("signals", 1, stop);
  await ctx.receive("stop");
  stop.abort();
  return child.catch(typeOf);
});
flow("event", async (ctx) => (await ctx.nextEvent("conform.paid", { match: { "/order": ctx.info.id } })).data);
flow("request", (ctx, data) =>
  ctx.request("conform.tax", data, { subject: ctx.info.id, timeout: "1h", retry: { attempts: 1 } }).catch(typeOf),
);
flow("saga", async (ctx) => {
  for (const name of ["a", "b"]) {
    await ctx.run(record, name);
    ctx.compensate(record, "undo " + name);
  }
  if ((await ctx.receive("go")) === "fail") throw new Failure("rejected", "no");
  return "done";
});
flow("cancel-step", (ctx) => ctx.run(hang, null));
flow("stubborn", async (ctx) => {
  await ctx.run(stubborn, null);
  ctx.compensate(record, "undo");
  await ctx.receive("never");
});
flow("continue", async (ctx, list: unknown[]) => {
  list.push(await ctx.receive("item"));
  return list.length === 3 ? list : ctx.continueAsNew(list);
});
flow("version", async (ctx) => {
  const first = ctx.version("extra", 0, 1);
  if (first === 1) await ctx.run(add, 0);
  await ctx.run(echo, null);
  return [first, ctx.version("extra", 0, 1)];
});
workflows.push(
  workflow("attributes", 1, { attributes: { stage: "string", total: "number" } }, async (ctx) => {
    ctx.upsert({ stage: "packed", total: 7 });
    await ctx.receive("go");
    ctx.upsert({ stage: "shipped" });
    return null;
  }),
);
workflows.push(...replayFlows(record, flaky));

workflows.push(...timeoutFlows(traced, write, echo, record));
workflows.push(...valueFlows(traced, write, record));
workflows.push(...raceFlows(record), ...errorFlows(traced, slow, echo, add));
workflows.push(...applicationFlows(traced, record));

await work({ workflows, steps, inherit: ["tenant"], around: [setScope], warn() {} });
