// The thread that owns the socket to the host. It sends pings and watches the program's thread, also
// while that thread is busy, stuck or paused by a debugger. host/link.ts is its other side.
//
// It counts ticks, not time. So a process that was suspended blames neither its host nor its code.

import { randomBytes } from "node:crypto";
import * as http from "node:http";
import * as https from "node:https";
import { parentPort, workerData } from "node:worker_threads";
import { describe } from "./errors.js";
import { placeOf } from "./runtime/guards.js";
import { endProcess, interrupt } from "./host/interrupts.js";
import { type FromThread, slots, type ToThread } from "./host/thread-messages.js";
import { type Address, join } from "./server.js";
import { receiver, sendText } from "./host/websocket.js";

const tickMs = 500;
const silentTicks = 10;
const stuckTicks = 20;
const interruptTicks = 23;
const fatalTicks = 30;

const shared = workerData as Int32Array;
const tell = (message: FromThread) => parentPort.postMessage(message);

let socket: http.Socket | undefined;
let unheard = 0;
let unsaid = 0;
let debugging = false;
const watched = { turn: 0, ticks: 0, reason: "", interruptible: false };

parentPort.on("message", (message: ToThread) => {
  if (typeof message === "string") send(message);
  else if (message.address) open(message.address, message.timeoutMs);
  else socket?.destroy();
});

setInterval(() => {
  const debug = Atomics.load(shared, slots.debugger) === 1;
  if (++unheard > silentTicks) socket?.destroy(new Error("the host is silent"));
  // The first line must be the program's hello.
  if (unsaid >= 0 && (++unsaid >= 2 || debug !== debugging) && socket) {
    send(debug ? '{"ping":{"debug":true}}\n' : '{"ping":{}}\n');
    debugging = debug;
  }
  void watch(debug);
}, tickMs);

function send(lines: string): void {
  if (socket) sendText(socket, lines);
  unsaid = 0;
}

/** Tells `opened` if it connects, and in any case `closed` once. */
function open({ url, headers, tls }: Address, timeoutMs = 0): void {
  const key = randomBytes(16).toString("base64");
  const upgrade = {
    Connection: "Upgrade",
    Upgrade: "websocket",
    "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": key,
  };
  let reason = "the connection has ended";
  let told = false;
  const closed = (answer?: { status: number; code?: string; body: string }) => {
    clearTimeout(timer);
    if (told) return;
    socket = undefined;
    told = true;
    tell({ closed: { reason, answer } });
  };
  const fail = (error: unknown) => {
    reason = describe(error);
    closed();
  };
  const timer = setTimeout(() => request?.destroy(new Error("no answer in time")), timeoutMs);
  let request: http.ClientRequest | undefined;
  try {
    request = (url.startsWith("https:") ? https : http).request(url + "/v1/work", {
      ...tls,
      agent: false,
      headers: { ...headers, ...upgrade },
    });
  } catch (error) {
    return fail(error);
  }
  request.on("error", fail).on("response", (response) => {
    response.setEncoding("utf8");
    join(response).then(
      (body) => closed({ status: response.statusCode, code: response.headers["edri-error-code"], body }),
      fail,
    );
  });
  request.on("upgrade", (response, upgraded, head) => {
    clearTimeout(timer);
    socket = upgraded;
    unheard = 0;
    unsaid = -1;
    debugging = false;
    tell({ opened: { leads: response.headers["edri-leads"] === "true" } });
    const receive = receiver(upgraded, tell);
    upgraded.setNoDelay(true);
    upgraded.on("data", (bytes) => {
      unheard = 0;
      receive(bytes);
    });
    upgraded.on("error", (error) => (reason = describe(error)));
    upgraded.on("end", () => upgraded.destroy());
    upgraded.on("close", () => closed());
    receive(head);
  });
  request.end();
}

async function watch(debug: boolean): Promise<void> {
  const turn = Atomics.load(shared, slots.turn);
  const copy = Atomics.load(shared, slots.copy);
  if (debug || copy === 0 || turn !== watched.turn) return void Object.assign(watched, { turn, ticks: 0 });
  if (++watched.ticks === stuckTicks) {
    const connection = socket;
    const stack = await stackOfProgram();
    watched.interruptible = stack !== ""; // native code does not answer the inspector
    watched.reason = `${placeOf({ stack }) || "an unknown line"}: the code has run for 10 s without waiting: move that work into a step`;
    if (socket === connection) send(JSON.stringify({ crash: { copy, message: watched.reason, stack } }) + "\n");
  } else if (watched.ticks === interruptTicks && watched.interruptible) {
    await interrupt(shared, copy, watched.reason);
  } else if (watched.ticks === fatalTicks) {
    endProcess(watched.reason); // all other runs wait behind it
  }
}

/** The inspector interrupts the main thread, so a new error there has the stack of the code that is stuck. */
async function stackOfProgram(): Promise<string> {
  try {
    const session = new (await import("node:inspector")).Session();
    session.connectToMainThread();
    const stack = await new Promise<unknown>((resolve) => {
      session.post("Runtime.evaluate", { expression: "new Error('stuck').stack" }, (_, answer) =>
        resolve(answer?.result.value),
      );
      setTimeout(resolve, 2 * tickMs);
    });
    session.disconnect();
    return typeof stack === "string" ? stack : "";
  } catch {
    return ""; // this Node has no inspector
  }
}
