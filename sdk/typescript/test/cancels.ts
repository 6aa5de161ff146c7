// Random programs get a cancel at each point. They fail at the latest at their end, and must undo each booking once.
import { deepEqual } from "node:assert/strict";
import { env } from "node:process";
import { test } from "node:test";
import { Copies } from "../src/workflows/copies.js";
import { type Context, Failure, step, workflow } from "../src/index.js";
import type { Link } from "../src/host/link.js";
import type { Message } from "../src/wire.js";

interface Part {
  kind: string;
  name: string;
  parts: Part[];
}

const leaves = ["book", "book", "book", "child", "sleep", "signal"];
const branches = ["series", "all", "all", "race", "any", "timeout", "finally", "finally", "catch"];
const enter = step("enter", (entry: { name: string; amount: number }) => entry.amount);

/** Returns a function that picks random items. */
function picker(seed: number) {
  let state = seed * 7919 + 1;
  return <T>(items: T[]): T => {
    state = (state * 48271) % 2147483647;
    return items[state % items.length];
  };
}

function plan(pick: ReturnType<typeof picker>, name = "p", depth = 3): Part {
  if (depth === 0) return { kind: pick(leaves), name, parts: [] };
  return { kind: pick(branches), name, parts: [0, 1].map((i) => plan(pick, `${name}.${i}`, depth - 1)) };
}

async function run(ctx: Context, { kind, name, parts }: Part): Promise<unknown> {
  const series = (ctx: Context) => run(ctx, parts[0]).then(() => run(ctx, parts[1]));
  const together = () => parts.map((part) => run(ctx, part));
  if (kind === "series") return series(ctx);
  if (kind === "sleep") return ctx.sleep("1s");
  if (kind === "signal") return ctx.receive("never", { timeout: "2s" });
  if (kind === "all") return Promise.all(together());
  if (kind === "race") return Promise.race(together());
  if (kind === "any") return Promise.any(together());
  if (kind === "timeout") return ctx.withTimeout("3s", series);
  if (kind === "catch") return run(ctx, parts[0]).catch(() => run(ctx, parts[1]));
  const entry = { name, amount: 1 };
  await (kind === "child" ? ctx.child("enter", entry, { onClose: "cancel" }) : ctx.run(enter, entry));
  if (kind !== "finally") return ctx.compensate(enter, { name, amount: -1 });
  try {
    return await series(ctx);
  } finally {
    await ctx.withoutCancel().sleep("1s");
    await ctx.withoutCancel().run(enter, { name, amount: -1 });
  }
}

/** Returns a function that plays a turn of the code and then fails: the first turn, or one with news. */
function player(code: (ctx: Context) => Promise<unknown>) {
  let answer: (commands: Message[]) => void;
  const link = { playing() {}, isInterrupted() {}, send: (line: string) => answer(JSON.parse(line).did.do) };
  const failing = workflow("it", 1, (ctx) => code(ctx).then(() => Promise.reject(new Failure("full", "no room"))));
  const copies = new Copies([failing], link as unknown as Link, console.error);
  return (news?: Message) =>
    new Promise<Message[]>((resolve) => {
      answer = resolve;
      copies.turn({ copy: 1, now: 0, ...(news ? { news: [news] } : { start: { workflow: "it", version: 1, rules: 5 } }) });
    });
}

/** Stands for the host, and reports whether the run has lasted until the cancel. */
async function play(seed: number, cancelAt: number): Promise<boolean> {
  const pick = picker(seed);
  const program = plan(pick);
  const turn = player((ctx) => run(ctx, program));
  const books = new Map<string, number>();
  const waiting = new Map<number, Message>();
  const asked = new Set<number>();
  let news: Message | undefined;
  for (let point = 0, begun = 0; ; point++) {
    for (const command of await turn(news)) {
      if (["step", "child", "timer"].includes(command.op)) waiting.set(++begun, command);
      if (command.op === "cancel") asked.add(command.seq);
      if (command.op === "crash") throw new Error(command.message);
      if (command.op !== "fail") continue;
      const left = [...[...books].filter(([, balance]) => balance), ...[...waiting.values()].filter((c) => c.value)];
      deepEqual(left, [], `seed ${seed}, cancel at ${cancelAt}: ${JSON.stringify(left)} of ${JSON.stringify(program)}`);
      return point > cancelAt;
    }
    news = { cancel: {} };
    if (point === cancelAt) continue;
    const [seq, { value }] = pick([...waiting].filter(([n, c]) => c.value || (!asked.has(n) && c.ms < 60_000)));
    waiting.delete(seq);
    news = { seq };
    if (asked.has(seq) && pick([true, false])) news.error = { type: "edri.canceled" };
    else if (value?.amount > 0 && pick([true, false, false, false, false])) news.error = { type: "full" };
    else if (value) books.set(value.name, (books.get(value.name) ?? 0) + value.amount);
  }
}

const ops = (commands: Message[]) => commands.map(({ op }) => op).join(" ");

test("a cancel at any point undoes each booking once", async () => {
  for (let seed = 0; seed < (env.EDRI_SOAK ? 3000 : 60); seed++) {
    for (let point = 0; await play(seed, point); ) point++;
  }
});

test("a failure leaves a child to its close policy", async () => {
  const turn = player(async (ctx) => {
    ctx.compensate(() => ctx.sleep("1s"));
    void ctx.child("c").catch(() => ctx.withoutCancel().run(enter, { name: "lock", amount: -1 }));
  });
  deepEqual(ops(await turn()), "child version undo timer");
  deepEqual(ops(await turn({ seq: 2 })), "step");
  deepEqual(ops(await turn({ seq: 3 })), "fail");
});

test("an endless branch does not hold a failed run", async () => {
  const loop = async (ctx: Context) => {
    for (;;) await ctx.sleep("7s").catch(() => {});
  };
  deepEqual(ops(await player(async (ctx) => void loop(ctx))()), "timer version cancel fail");
  const turn = player(async (ctx) => void loop(ctx.withoutCancel()));
  deepEqual(ops(await turn()), "timer version timer");
  deepEqual(ops(await turn({ seq: 2 })), "fail");
});

test("a bug in Promise.any pauses the run", async () => {
  const errors = [new Failure("full", "no room"), new TypeError("a bug")];
  deepEqual(ops(await player(() => Promise.any(errors.map((error) => Promise.reject(error))))()), "crash");
});
