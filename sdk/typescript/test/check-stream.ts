// Conditions on a stream to which a commit does not append.
import { deepEqual, rejects } from "node:assert/strict";
import { eventType, handler, step, work, workflow, type Write } from "edri";
import { type Case, take, test } from "./harness.js";

/** Their check fails in the first attempt. The stream has one event. */
function effects(t: Case, attempt: number): Write[] {
  return [{ op: "checkStream", stream: t.name, expected: attempt > 1 ? 1 : 0 }, t.done(attempt > 1)];
}

test("the check of a stream decides its commit", async (t) => {
  const exists: Write = { op: "checkStream", stream: t.name, expected: "exists" };
  await rejects(t.client.commit([exists]), { code: "revision_conflict" });
  await t.client.append(t.name, t.event());
  await rejects(t.client.commit(effects(t, 1)), { code: "check_failed" });
  await t.client.commit([exists, ...effects(t, 2)]);
  deepEqual((await t.first(t.out)).data, true);
});

test("handlers and steps check streams", async (t) => {
  const hosted = handler(t.name + "-hosted", { backoffMs: [10] });
  hosted.on(eventType(t.name), (_, { attempt }) => effects(t, attempt));
  const book = step("book", { retry: { initial: 10 } }, (_: undefined, attempt) => {
    attempt.commit(...effects(t, attempt.number));
  });
  const order = workflow(t.name, 1, (ctx) => ctx.run(book, undefined));
  const stop = new AbortController();
  const program = { handlers: [hosted], workflows: [order], steps: [book] };
  const working = work({ client: t.client, ...program, signal: stop.signal });
  t.cleanups.push(
    () => working,
    () => stop.abort(),
  );
  await t.consume(({ attempt }) => effects(t, attempt));
  await t.client.append(t.name, t.event());
  await t.client.start(order, undefined);
  for (const { data } of await take(t.client.follow({ stream: t.out }), 3)) deepEqual(data, true);
});

test("a handler's checks come first and change no id", async (t) => {
  await t.consume(() => [...effects(t, 2), { op: "checkStream", stream: t.out, expected: 0 }]);
  await t.client.append(t.name, t.event());
  deepEqual((await t.first(t.out)).id.slice(-2), "/0");
});
