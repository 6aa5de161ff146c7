// A run keeps the rules with which it began. It needs the compiled SDK, and the program edri.
import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { test } from "node:test";
import { Failure, step, workflow } from "edri";
import { clusterWithRules, currentRules, olderRules } from "../dist/test/rules.js";

/** The body calls `start` to get a test cluster whose runs have the rules. */
function withEachRules(title, body, allRules = [olderRules, currentRules]) {
  for (const rules of allRules) {
    test(`${title} (rules ${rules})`, async (t) => {
      const start = async (options) => {
        const cluster = await clusterWithRules(rules, { warn() {}, ...options });
        t.after(() => cluster.close());
        return cluster;
      };
      await body({ start, rules, isCurrent: rules === currentRules, name: "t" + crypto.randomUUID() });
    });
  }
}

const everyRules = [1, 2, olderRules, currentRules];

withEachRules("values that would lose data", async ({ start, rules, isCurrent, name }) => {
  const dated = step(name, () => new Date(0));
  const signals = step("signals", (id, attempt) => attempt.commit({ op: "signal", run: id, name: "s", input: new Date(0) }));
  const cases = [(ctx) => ctx.run(dated), (ctx) => ctx.run(signals, ctx.info.id).then(() => ctx.receive("s")), async () => new Date(0)];
  const job = workflow(name, 1, (ctx, i) => cases[i](ctx));
  const said = [];
  const { client, result } = await start({ workflows: [job], steps: [dated, signals], warn: (line) => said.push(line) });
  for (const i of cases.keys()) {
    const outcome = result(await client.start(job, i));
    if (isCurrent) await rejects(outcome, /a Date/);
    else equal(await outcome, "1970-01-01T00:00:00.000Z");
  }
  if (rules === olderRules) match(said.join("\n"), new RegExp(`result of step ${name}.*\\[lossy-value\\]$`, "m"));
}, everyRules);

withEachRules("a delayed event among a step's effects", async ({ start, isCurrent, name }) => {
  const later = { op: "appendLater", stream: name, event: { type: "due", id: name }, at: new Date(1000) };
  const remind = step("remind", (_, attempt) => attempt.commit(later));
  const job = workflow(name, 1, (ctx) => ctx.run(remind));
  const { client, result, advance } = await start({ workflows: [job], steps: [remind] });
  await result(await client.start(job));
  await advance("1s");
  equal((await client.read({ stream: name }).next()).value.id, isCurrent ? `${name}@1970-01-01T00:00:01Z` : name);
}, everyRules);

withEachRules("a step's client has the current behavior", async ({ start, name }) => {
  const slips = step("slips", { retry: { attempts: 1 } }, (_, { client }) => client.put(name, 1, { expected: undefined }));
  const job = workflow(name, 1, (ctx) => ctx.run(slips));
  const { client, result } = await start({ workflows: [job], steps: [slips] });
  await rejects(result(await client.start(job)), /expected .* is undefined/);
});

withEachRules("signals in races", async ({ start, isCurrent, name }) => {
  const lose = (ctx, wait) => Promise.race([wait, ctx.sleep(1)]);
  const leave = {
    race: (ctx) => lose(ctx, ctx.receive("s")),
    any: (ctx) => Promise.any(new Set([ctx.receive("s"), ctx.sleep(1)])),
    chain: (ctx) => lose(ctx, ctx.receive("s").then(String).catch(String).finally(String)),
    nested: (ctx) => lose(ctx, Promise.race([Promise.all([ctx.receiveAny(["s"])])])),
    batch: (ctx) => lose(ctx, ctx.receiveBatch("s")),
    failedAll: (ctx) => Promise.all([ctx.receive("s"), ctx.receive("never", { timeout: 1 })]).catch(String),
    neverAwaited: (ctx) => void ctx.receive("s"),
    silenced(ctx) {
      const wait = ctx.receive("s");
      wait.catch(String);
      return lose(ctx, wait);
    },
  };
  const take = {
    listener: (ctx) => void ctx.receive("s").then(String),
    asyncWrapper: (ctx) => lose(ctx, (async () => await ctx.receive("s"))()),
    async awaitedAgain(ctx) {
      const wait = ctx.receive("s").then(String);
      await lose(ctx, wait);
      void (async () => await wait)();
    },
    async racedAgain(ctx) {
      const wait = ctx.receiveBatch("s");
      await lose(ctx, wait);
      Promise.race([wait, ctx.receive("never")]).then(String);
    },
  };
  const cases = { ...leave, ...take };
  const isLeft = workflow(name, 1, async (ctx, how) => {
    await cases[how](ctx);
    await ctx.signalRun(ctx.info.id, "s");
    await ctx.sleep(1);
    return ctx.tryReceive("s") !== undefined;
  });
  const { client, result } = await start({ workflows: [isLeft] });
  for (const how in cases) equal(await result(await client.start(isLeft, how)), isCurrent && how in leave, how);
});

withEachRules("a signal that comes in time can be awaited after the timeout", async ({ start, name }) => {
  const late = workflow(name, 1, async (ctx) => {
    const waits = [1, 2].map(() => ctx.receive("s", { timeout: "1h" }).catch((error) => error.type));
    await ctx.signalRun(ctx.info.id, "s", 7);
    await ctx.sleep("2h");
    return Promise.all(waits);
  });
  const { client, result } = await start({ workflows: [late] });
  deepEqual(await result(await client.start(late)), [7, "edri.timeout"]);
});

withEachRules("a batch of signals that is due after its race can be awaited again", async ({ start, name }) => {
  const late = workflow(name, 1, async (ctx) => {
    await ctx.signalRun(ctx.info.id, "s", 7);
    const batch = ctx.receiveBatch("s", { within: "1h" });
    await Promise.race([batch, ctx.sleep(1)]);
    await ctx.sleep("2h");
    return batch;
  });
  const { client, result } = await start({ workflows: [late] });
  deepEqual(await result(await client.start(late)), [7]);
});

withEachRules("a race in a compensation", async ({ start, name }) => {
  const refund = step(name, { retry: { initial: "1h" } }, () => Promise.reject(new Error("the bank is down")));
  const undone = [];
  const races = workflow(name, 1, (ctx, wrapped) => {
    const call = wrapped ? async () => await ctx.run(refund, null) : () => ctx.run(refund, null);
    ctx.compensate(async () => void undone.push(wrapped));
    ctx.compensate(() => Promise.race([call(), ctx.sleep("10s")]));
    throw new Failure("rejected");
  });
  const { client, result } = await start({ workflows: [races], steps: [refund] });
  for (const wrapped of [false, true]) {
    await rejects(result(await client.start(races, wrapped)), /rejected/);
    ok(undone.includes(wrapped));
  }
});

withEachRules("the other members of a rejected Promise.all", async ({ start, isCurrent, name }) => {
  const paid = [];
  const pay = step(name, { retry: { initial: "10s" } }, (who, attempt) => {
    if (who === "declined") throw new Failure("declined", "no funds", { final: true });
    if (attempt.number === 1) throw new Error("not yet");
    paid.push(who);
  });
  const pays = workflow(name, 1, (ctx) => Promise.all([ctx.run(pay, "declined"), ctx.run(pay, "ann")]).catch(() => null));
  const { client, result } = await start({ workflows: [pays], steps: [pay] });
  await result(await client.start(pays));
  deepEqual(paid, isCurrent ? ["ann"] : []);
});
