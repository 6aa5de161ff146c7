// Plays the conversations of integration/tests/sdk/tunnel_drawn_test.go, as their caller and as their handler.
import { argv, stdin, stdout } from "node:process";
import { createInterface } from "node:readline";
import { Client, handler, tunnelType, work } from "edri";

const [name] = argv.slice(2);
const Talk = tunnelType(name);

async function serve(tunnel) {
  const plan = tunnel.event.data;
  const attempt = plan.attempts[Math.min(tunnel.attempt, plan.attempts.length) - 1];
  let calls = 0;
  const countCall = () => {
    if (++calls === attempt.failsAt) throw new Error("as drawn");
  };
  if (plan.greets && !tunnel.resumed) {
    countCall();
    await tunnel.send("hello");
  }
  const input = tunnel[Symbol.asyncIterator]();
  const queue = [];
  for (let ended = false; !ended || queue.length > 0; ) {
    if (!ended && queue.length <= attempt.ahead) {
      countCall();
      const { done, value } = await input.next();
      ended = done;
      if (!done) queue.push({ message: value, number: tunnel.received });
      continue;
    }
    const { message, number } = queue.shift();
    const answer = attempt.answers[message];
    for (const word of answer.before) {
      countCall();
      await tunnel.send(word);
    }
    countCall();
    const event = { type: "handled", data: { message, words: [...answer.before, ...answer.with] } };
    const options = { replies: answer.with, through: attempt.names ? number : undefined };
    try {
      await tunnel.commit([{ op: "append", stream: plan.name, event }], options);
    } catch (error) {
      if (attempt.swallows) return;
      throw error;
    }
  }
}

async function call(client, plan) {
  const items = [];
  const onRestart = plan.caller === "restarts" ? (count) => items.push(count) : undefined;
  const tunnel = await client.openTunnel(Talk(plan), { kept: true, timeoutMs: 3_600_000, onRestart });
  try {
    for (let message = 0; message < plan.messages; message++) await tunnel.send(message);
    if (plan.caller === "leaves") await tunnel.close();
    else if (plan.caller === "aborts") await tunnel.abort();
    else {
      await tunnel.closeSend();
      await tunnel.flush();
      for await (const word of tunnel) items.push(word);
    }
    return { id: tunnel.id, items };
  } catch (error) {
    return { id: tunnel.id, items, error: String(error) };
  } finally {
    tunnel.detach();
  }
}

const lines = createInterface(stdin)[Symbol.asyncIterator]();
const plans = JSON.parse((await lines.next()).value);
const client = new Client();
const stop = new AbortController();
let working;
await new Promise((onReady, reject) => {
  const handlers = [handler(name, { maxDeliver: 10, backoffMs: [1] }).serve(Talk, serve)];
  working = work({ client, handlers, onReady, signal: stop.signal }).catch(reject);
});
const heard = await Promise.all(plans.map((plan) => call(client, plan)));
stdout.write(JSON.stringify(heard) + "\n");
await lines.next();
stop.abort();
await working;
await client.close();
