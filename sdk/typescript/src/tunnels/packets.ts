// The stream of one tunnel's packets. It needs HTTP/2, and goes on at another node if it breaks.

import { connect } from "node:http2";
import { envelope, messages, streamType } from "../connection/envelopes.js";
import { describe, EdriError, hasCode } from "../errors.js";
import { watchNode } from "../connection/node-monitor.js";
import { httpError } from "../server.js";
import { retryable, type Transport, Tries } from "../transport.js";
import type { Message } from "../wire.js";

// A node that leaves a ping unanswered for this long is left.
const pingMs = 5000;

export interface Peer {
  /** A new stream has begun. */
  connected(send: (packet: Message) => void): void;
  accept(packet: Message): void;
}

/** Serves a peer until the signal aborts. Throws if no node has answered for the client's timeout. */
export async function streamPackets(transport: Transport, peer: Peer, signal: AbortSignal): Promise<void> {
  let tries = new Tries(transport.timeoutMs);
  while (!signal.aborted) {
    const { server } = transport;
    let heard = false;
    try {
      await serve(transport, peer, signal, () => (heard = true));
    } catch (thrown) {
      if (signal.aborted) return;
      const text = `${describe(thrown)}; a tunnel needs HTTP/2 up to the node`;
      const error = thrown instanceof EdriError ? thrown : new EdriError("unavailable", text);
      if (heard) tries = new Tries(Infinity, signal); // a way to the nodes exists, so wait for them
      if (server === transport.server && hasCode(error, ...retryable)) transport.failOver();
      await transport.backOff(tries, error);
    }
  }
}

async function serve(transport: Transport, peer: Peer, signal: AbortSignal, onHeard: () => void): Promise<void> {
  const { server } = transport;
  const { url, headers, tls } = await server.address();
  if (signal.aborted) return;
  const session = connect(url, tls).on("error", () => {}); // the stream reports it too
  const leave = () => session.destroy();
  signal.addEventListener("abort", leave);
  const unwatch = watchNode(server, transport.servers, () => session.destroy(new Error("the node is lost")));
  let answered = true;
  const pinging = setInterval(() => {
    if (!answered || session.connecting || session.destroyed) return session.destroy(new Error("no answer in time"));
    answered = false;
    session.ping(() => (answered = true));
  }, pingMs);
  try {
    const path = new URL(url + "/edri.v1.Tunnels/Connect").pathname;
    const stream = session.request({ ":method": "POST", ":path": path, "content-type": streamType, ...headers });
    stream.on("error", () => {}); // the loop below gets errors, but Bun emits another when the session is destroyed
    stream.on("response", (response) => {
      const status = Number(response[":status"]);
      if (status === 200) return;
      const code = response["edri-error-code"];
      session.destroy(code ? new EdriError(code, `HTTP ${status}`) : httpError(status, undefined, ""));
    });
    peer.connected((packet) => session.destroyed || stream.write(envelope({ packets: [{ channel: 1, ...packet }] })));
    for await (const { packets = [] } of messages(stream)) {
      answered = true;
      onHeard();
      for (const packet of packets) peer.accept(packet);
    }
  } finally {
    clearInterval(pinging);
    unwatch();
    signal.removeEventListener("abort", leave);
    leave();
  }
}
