// Passes values of wrong types to every public option. It needs the compiled SDK, and the program edri.
// EDRI_TEST_SEED chooses the cases that also meet a real worker.
import { deepEqual, doesNotMatch, equal, match, ok, rejects } from "node:assert/strict";
import { env } from "node:process";
import { test } from "node:test";
import { inspect } from "node:util";
import * as edri from "edri";
import { testCluster } from "edri/testing";
import { Calls } from "../dist/src/workflows/calls.js";
import { HandlerTunnel } from "../dist/src/tunnels/handler-end.js";
import { Copy } from "../dist/src/workflows/copy.js";
import { handlerOf } from "../dist/src/handlers/members.js";
import { handle } from "../dist/src/deliveries/effects.js";
import { enter, leave } from "../dist/src/runtime/guards.js";
import { throwing } from "../dist/src/warnings/judge.js";
import { Sessions } from "../dist/src/sessions.js";
import { Transport } from "../dist/src/transport.js";
import { Writes } from "../dist/src/host/effects.js";
import { allOptions, echo, fits, neighbour } from "./reflection.mjs";

const oneLine = { depth: 9, compact: true, breakLength: Infinity };
const day = new Date("2031-02-03");
const timestamp = Date.now();

/** Each row has a value, and then what it may mean in other types. */
const values = [
  [4711, "4711"],
  [4711n, 4711, "4711"],
  [2.5, "2.5"],
  ["4711", 4711],
  ["soon"],
  ["10s", 10_000],
  [true, "true"],
  [false, "false"],
  [day, day.toISOString()],
  [day.toISOString(), day],
  [[4711], ["4711"]],
  [new Map([["a", "b"]])],
  [Promise.resolve("not awaited")],
  [() => {}],
  [NaN],
  [null],
  [undefined],
];

/** These carry data, or are members that only the SDK's own definitions set. */
const noOptions = [
  /^edri\.(EdriError|Failure|OutcomeUnknown|Problem|Reject|RunFailed|TimeoutError|ExactNumber)#|^edri\.Retry#0/,
  /^Attempt\.putBlob/, // it passes its options on to Client.putBlob
  /^Client\.(call|openTunnel)#0\.(response|messages)/,
  /(\.workflow\.name|(types\[\]|nextEvent#0)\.type)$/,
];

const cases = [...allOptions()]
  .filter(({ path }) => !noOptions.some((pattern) => pattern.test(path)))
  .flatMap((option) => {
    const has = (value) => option.types.some((type) => fits(value, type));
    const wrong = values.filter(([value]) => !has(value));
    return wrong.map((row) => ({ ...option, value: row[0], meanings: [...row, ...row.map((item) => [item])].filter(has) }));
  });

/** Returns the commands that workflow code makes at once. */
function commandsOf(code, turn = {}, start = { rules: 7 }) {
  const lines = [];
  const copy = new Copy(1, start, { place: "" }, (line) => lines.push(line), () => {}, { queues: new Set() });
  copy.turn = { now: 0, ...turn };
  enter(copy);
  try {
    code(new Calls(copy, copy.root))?.catch?.(() => {});
  } finally {
    leave();
  }
  copy.answer();
  return JSON.parse(lines[0]).did.do;
}

function written(_, effects) {
  const writes = new Writes();
  writes.add(effects);
  return writes.fields();
}

test("each option takes a value of another type for what it means, or refuses it with the remedy", async (t) => {
  const cluster = await testCluster({ workflows: [neighbour] });
  t.after(() => cluster.close());
  const stop = (...sent) => {
    throw new edri.EdriError("denied", inspect(sent, oneLine));
  };
  t.mock.method(Date, "now", () => 0);
  t.mock.method(Sessions.prototype, "commit", async (ops) => stop(ops));
  t.mock.method(Transport.prototype, "attempt", (path, body) => stop(path, body));
  t.mock.method(Transport.prototype, "call", async (name, body) => (/^(Sch|Sub).*Get|GetBucket/.test(name) ? {} : stop(name, body)));

  /** Each makes a call, and returns or throws what it would send. */
  const owners = {
    edri(call, args) {
      if (call === "testCluster") return testCluster(args[0]?.constructor === Object ? { binary: "/absent", ...args[0] } : args[0]);
      return /^[A-Z]/.test(call) ? { ...new edri[call](...args) } : edri[call](...args);
    },
    Client(call, args) {
      const result = cluster.client[call](...args);
      return result.next?.() ?? result;
    },
    Context: (call, args) => commandsOf((ctx) => ctx[call](...args)),
    Attempt: written,
    Conversation: written,
    Asked(call, args) {
      const answering = edri.handler("h").answer(edri.requestType("t"), (_, asked) => void asked[call](...args));
      return handle("h", handlerOf(answering), { effectId: "h/1", event: { type: "t", attributes: { edrikind: "request" } } }, {});
    },
    Subscriber: (call, args) => edri.handler("h")[call](...args),
    TestCluster: async (call, args) => void (await cluster[call](...args)),
  };
  const outcome = async ({ owner, call, put }, value) => {
    const made = async () => inspect(await owners[owner](call, put(value)), oneLine);
    return (await made().catch(String)).replace(/[0-9a-f-]{32,36}|ticket: '.*'|mjs:\d+/g, "");
  };
  const faults = [];
  for (const each of cases) {
    const { path, value, meanings } = each;
    const got = await outcome(each, value);
    const member = /#.*\.(\w+)(\[\])?$/.exec(path)?.[1] ?? "";
    if (new RegExp(`^\\w*Error: .*${member}.*(: |so )pass |throws must be|give exactly one`).test(got)) {
      const isNatural = value === 4711 && meanings.includes("4711") && !/servers|hosts|tls|token/.test(path);
      if (isNatural) faults.push(`${path} refuses a number: ${got}`);
      continue;
    }
    if (value === null && /attributes\.region$|upsert/.test(path)) continue; // it removes a run's attribute
    if ((value === true || Array.isArray(value)) && path.includes(".tls")) continue; // Node takes them
    if ((value ?? null) === null && /(\.number|Retry#1|reply#0|withSignal#0)$/.test(path)) continue; // may be left out
    if (value === "4711" && /^(Client|Asked).*\.(version|priority|number)$/.test(path)) continue; // the cluster reads it
    const wanted = [];
    for (const meant of meanings) wanted.push(await outcome(each, meant));
    if (!wanted.includes(got)) faults.push(`${path} = ${inspect(value)}: ${got.slice(0, 200)}`);
  }
  t.mock.restoreAll();
  equal(faults.length, 0, faults.join("\n"));
  ok(cases.length > 5000 && cases.some(({ path }) => path === "Context.nextEvent#1.match.region"));
});

test("a tunnel's commit refuses wrong effects and options", async () => {
  const tunnel = new HandlerTunnel(1, { signal: new AbortController().signal }, { kept: true }, () => {}, throwing);
  await rejects(tunnel.commit({ replies: ["a"] }), /pass an operation/);
  await rejects(tunnel.commit([], { replies: "booked" }), /replies .*: pass an array/);
  await rejects(tunnel.commit([], { through: "soon" }), /through .*: pass an integer/);
  await rejects(tunnel.commit([], { through: 1 }), /the last message that was received is 0/);
});

test("a wrong option stops at most its own run", async (t) => {
  let state = Number(env.EDRI_TEST_SEED ?? 1);
  t.diagnostic(`EDRI_TEST_SEED=${state}`);
  const draw = (list) => {
    state = (state * 48271) % 2147483647;
    return list[state % list.length];
  };
  const inWorker = cases.filter(({ owner, call }) => /Context|Attempt/.test(owner) && call !== "continueAsNew");
  const meaningful = inWorker.filter(({ meanings }) => meanings.length > 0);
  const chosen = Array.from({ length: 200 }, (_, i) => draw(i % 2 ? inWorker : meaningful));
  const make = (target, { call, put, value }) => target[call](...put(value));
  const effect = edri.step("effect", { retry: { attempts: 1 } }, (i, attempt) => make(attempt, chosen[i]));
  const odd = edri.workflow("odd", 1, async (ctx, i) => {
    await (chosen[i].owner === "Attempt" ? ctx.run(effect, i) : make(ctx, chosen[i]));
  });
  const said = [];
  const warn = (message, error) => said.push(`${message} ${error}`);
  const cluster = await testCluster({ workflows: [odd, neighbour], steps: [echo, effect], warn });
  t.after(() => cluster.close());
  await Promise.all(chosen.map((_, i) => cluster.client.start(odd, i)));
  await cluster.advance();
  match(said.join("\n"), /run is blocked: run=.*options\.mjs:\d+: .*: pass /);
  for await (const { data } of cluster.client.read({ streamPrefix: "run/" })) said.push(inspect(data, oneLine));
  equal(await cluster.result(await cluster.client.start(neighbour)), "done");
  doesNotMatch(said.join("\n"), /has a wrong value|cannot unmarshal|not in the protocol/);
});

test("a match finds the event that it means, or pauses its run", async (t) => {
  const paid = edri.workflow("paid", 1, async (ctx, order) => {
    return (await ctx.nextEvent("paid", { match: { "/order": order } })).data.order;
  });
  const cluster = await testCluster({ workflows: [paid], warn() {} });
  t.after(() => cluster.close());
  const orders = [4711, 19.9, true, 2n ** 70n + 1n];
  const [missing, ...runs] = await Promise.all([undefined, ...orders].map((order) => cluster.client.start(paid, order)));
  await cluster.advance();
  for (const order of [1, ...orders]) await cluster.client.append("payments", { type: "paid", data: { order } });
  for (const [i, run] of runs.entries()) equal(await cluster.result(run), orders[i]);
  const reason = /options\.mjs:\d+: \/order in match in options of nextEvent is undefined/;
  await rejects(cluster.result(missing), reason);
  await cluster.client.resume(missing);
  await rejects(cluster.result(missing), reason);
});

test("a step with a wrong option is not retried", async (t) => {
  const put = edri.step("put", (_, attempt) => attempt.number > 1 || attempt.commit({ op: "put", key: {}, value: 1 }));
  const odd = edri.workflow("odd", 1, (ctx) => ctx.run(put));
  const cluster = await testCluster({ workflows: [odd], steps: [put], warn() {} });
  t.after(() => cluster.close());
  await rejects(cluster.result(await cluster.client.start(odd)), /key in an item of effects/);
});

test("a replay repeats a wait that an earlier SDK has let pass", () => {
  const wait = (ctx) => ctx.nextEvent("paid", { match: { "/order": undefined } });
  deepEqual(commandsOf(wait, { replay: true }), [{ op: "event", name: "paid", match: { "/order": null } }]);
});

for (const [who, turn, start] of [["a replay", { replay: true }], ["an older run", {}, { rules: 5 }]]) {
  test(`${who} makes the calls whose odd options an earlier SDK has let pass`, () => {
    const wire = edri.step("wire", { retry: { attempts: 1 } }, () => {});
    for (const options of [false, { retry: false }, { retry: null }, { timout: 5 }]) {
      const [command] = commandsOf((ctx) => ctx.run(wire, 1, options), turn, start);
      deepEqual([command.name, command.retry?.attempts], ["wire", 1]);
    }
    deepEqual(commandsOf((ctx) => ctx.run(wire, 1, { retry: { initial: 5 } }), turn, start)[0].retry, { initialMs: 5 });
    deepEqual(commandsOf((ctx) => ctx.sleep(timestamp), turn, start), [{ op: "timer", ms: timestamp }]);
    deepEqual(commandsOf((ctx) => ctx.withTimeout(5, () => ctx.sleep(9)), turn, start).map(({ ms }) => ms), [5, 9]);
    const wait = (ctx) => ctx.nextEvent("paid", { match: { "/order": 2, "/shop": undefined } });
    deepEqual(commandsOf(wait, turn, start), [{ op: "event", name: "paid", match: { "/order": "2" } }]);
  });
}

test("an older run may define a step with an odd option", () => {
  const code = (ctx) => ctx.run(edri.step("wire", { timout: 5 }, () => {}), 1);
  deepEqual(commandsOf(code, {}, { rules: 5 })[0].name, "wire");
});

test("a call keeps the step's options that it does not name, and null removes one", () => {
  const retry = { attempts: 3, nonRetryable: ["Declined"] };
  const wire = edri.step("wire", { retry, timeout: 5, queueTimeout: 7, queue: edri.queue("bank"), key: "k" }, () => {});
  const own = { op: "step", name: "wire", retry, timeoutMs: 5, waitMs: 7, queue: { name: "bank" }, key: "k" };
  for (const [options, changes] of [
    [{ retry: undefined, timeout: undefined, queueTimeout: undefined }, {}],
    [{ retry: { initial: 9, attempts: undefined } }, { retry: { ...retry, initialMs: 9 }, namedRetry: { initialMs: 9 } }],
    [{ retry: { attempts: null } }, { retry: { nonRetryable: ["Declined"] } }],
    [{ retry: null, timeout: null }, { retry: undefined, timeoutMs: undefined }],
    [{ slotTimeout: null }, { waitMs: undefined }],
    [{ queue: null }, { queue: undefined, key: undefined }],
  ]) {
    deepEqual(commandsOf((ctx) => ctx.run(wire, undefined, options)), [JSON.parse(JSON.stringify({ ...own, ...changes }))]);
  }
});
