// One node: its address, the credentials for it, and single requests to it.

import * as http from "node:http";
import * as https from "node:https";
import { clearTimeout, setTimeout as setTimer } from "node:timers";
import { readFolder, rereading } from "./connection/credentials.js";
import { describe, EdriError, missingBuckets, NoToken } from "./errors.js";
import type { Certificates, ClientOptions } from "./types.js";
import type { Message } from "./wire.js";

// Older connections are not used again. If the other side has closed one, a write is in doubt for no reason.
const maxIdleMs = 15_000;
// Node fires a timer at once if it is longer than this.
const maxTimerMs = 2 ** 31 - 1;

// An authority in ca.crt need not be a root. Node knows this option from 20.18 and 22.9 on.
const trust = { allowPartialTrustChain: true };

export const doubtful = ["outcome_unknown", "deadline_exceeded", "internal"];

// For answers without edri's code, which come from a proxy or from a node that lacks the call.
const codeOfStatus: Record<number, string> = {
  400: "internal",
  401: "unauthenticated",
  403: "denied",
  404: "internal",
  413: "too_large",
};

export interface Exchange {
  path: string;
  /** Without a body, the request is a GET. If the body is bytes, the answer has one character for each byte. */
  body?: string | Uint8Array;
  headers: Record<string, string>;
  /** How long the node may be silent. */
  silenceMs: number;
  signal?: AbortSignal;
  /** The request does not keep the process alive. */
  background?: boolean;
  /** Called before a failure if the node may have executed the request. */
  onDoubt(): void;
  /** Reports whether an attempt whose token has ended may be repeated with a newer one. */
  mayRenew: () => boolean;
  /** Called when the answer begins. An answer of a proxy names no epoch. */
  onEpoch?: (epoch?: string) => void;
}

/** The data that another thread or protocol needs to reach a node. */
export interface Address {
  url: string;
  headers: Record<string, string>;
  tls: object;
}

export class Server {
  /** When the node last began an answer. */
  heard = 0;
  /** The shortest measured round trip, or 0 before the first measurement. */
  roundTripMs = 0;
  readonly #requests = new Set<http.ClientRequest>();
  readonly url: string;
  readonly #protocol: typeof http;
  readonly #agent: http.Agent;
  readonly #certificates: (fresh?: boolean) => Certificates | undefined;
  readonly #token: ClientOptions["token"];

  constructor(address: string, tls: ClientOptions["tls"], token: ClientOptions["token"]) {
    const port = /:\d+$/.test(address) ? "" : ":7420";
    const url = new URL(address.includes("://") ? address : `${tls ? "https" : "http"}://${address}${port}`);
    if (!/^https?:$/.test(url.protocol))
      throw new TypeError(`server ${address}: use HOST:PORT, or a URL with http or https`);
    if (token && url.protocol === "http:" && !/^(localhost|127(\.\d+){3}|\[::1\])$/.test(url.hostname)) {
      throw new TypeError(`server ${address}: a token is not sent in plain text; use https`);
    }
    this.url = url.href.replace(/\/$/, "");
    this.#protocol = url.protocol === "https:" ? https : http;
    this.#agent = new this.#protocol.Agent({ keepAlive: true, timeout: maxIdleMs });
    this.#certificates = typeof tls === "string" ? rereading(() => readFolder(tls)) : () => tls;
    this.#token = token;
  }

  /** Yields the response's text in pieces. Every failure is an EdriError, unless the signal aborts. */
  async *exchange(exchange: Exchange): AsyncGenerator<string> {
    const { path, body, silenceMs, signal, background, onDoubt, mayRenew } = exchange;
    const credentials = await this.#authorization();
    const headers = { ...exchange.headers, ...credentials };
    let request: http.ClientRequest | undefined;
    let connected = false;
    // The socket keeps the process alive, unless the request is in the background.
    const watch = () =>
      setTimer(() => request?.destroy(new Error("no answer in time")), Math.min(silenceMs, maxTimerMs)).unref();
    let timer = watch();
    const certificates = this.#certificates();
    try {
      const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
        const options = { method: body ? "POST" : "GET", headers, agent: this.#agent, signal, ...certificates };
        request = this.#protocol
          .request(this.url + path, { ...options, ...trust })
          .on("response", resolve)
          .on("error", reject);
        request.on("socket", (socket) => {
          if (background) socket.unref();
          if (request?.reusedSocket) connected = true;
          else socket.once(this.#protocol === https ? "secureConnect" : "connect", () => (connected = true));
        });
        if (!background) this.#requests.add(request);
        request.end(body);
      });
      this.heard = performance.now();
      exchange.onEpoch?.(response.headers["edri-epoch"]);
      response.setEncoding(typeof body === "object" && response.statusCode === 200 ? "latin1" : "utf8");
      if (response.statusCode !== 200) {
        const refused = await refusal(response, onDoubt);
        // A call may wait for longer than its token or its key lasts.
        const ended = refused.code === "unauthenticated" && mayRenew();
        const replaced =
          ended &&
          ((await this.#authorization()).Authorization !== credentials.Authorization ||
            this.#certificates(true)?.cert !== certificates?.cert);
        throw replaced ? new EdriError("unavailable", refused.detail) : refused;
      }
      for await (const text of response) {
        clearTimeout(timer); // a slow reader is not a silent node
        yield text;
        timer = watch();
      }
    } catch (error) {
      if (error instanceof EdriError) throw error;
      if (connected) onDoubt();
      signal?.throwIfAborted();
      throw new EdriError("unavailable", `${this.url}: ${describe(error)}`);
    } finally {
      clearTimeout(timer);
      if (request) this.#requests.delete(request);
    }
  }

  async address(): Promise<Address> {
    return { url: this.url, headers: await this.#authorization(), tls: { ...this.#certificates(), ...trust } };
  }

  /** Fails all requests that are under way. */
  abandon(): void {
    for (const request of this.#requests) request.destroy(new Error("the node is silent, and its cluster has lost it"));
  }

  close(): void {
    this.#agent.destroy();
  }

  async #authorization(): Promise<Record<string, string>> {
    if (!this.#token) return {};
    try {
      const token = (typeof this.#token === "string" ? this.#token : await this.#token()).trim();
      if (!/^[!-~]+$/.test(token)) throw new Error("the token is empty or has characters that a header cannot carry");
      return { Authorization: "Bearer " + token };
    } catch (error) {
      const Failure = typeof this.#token === "string" ? EdriError : NoToken;
      throw new Failure("unauthenticated", `get the token: ${describe(error)}`);
    }
  }
}

export async function join(pieces: AsyncIterable<string>): Promise<string> {
  let text = "";
  for await (const piece of pieces) text += piece;
  return text;
}

async function refusal(response: http.IncomingMessage, onDoubt: () => void): Promise<EdriError> {
  const [body, status, code] = [await join(response), response.statusCode, response.headers["edri-error-code"]];
  if (!code || doubtful.includes(code)) onDoubt();
  return httpError(status, code, body);
}

export function httpError(status: number, code: string | undefined, body: string): EdriError {
  if (!code)
    return new EdriError(codeOfStatus[status] ?? "unavailable", `HTTP ${status}: ${body.slice(0, 200).trim()}`);
  return connectError(JSON.parse(body), code);
}

/** Returns the error of a procedure from Connect's JSON. */
export function connectError(answer: Message, code = answer.code): EdriError {
  const detail = answer.details?.find((d: Message) => d.type === "edri.v1.Error")?.debug;
  return decodeError(detail ?? { code, message: answer.detail ?? answer.message });
}

export function decodeError({ code, message = "", violations = [], position, stream }: Message): EdriError {
  const failed = new Map<number, EdriError>(violations.map((v: Message) => [v.op ?? 0, decodeError(v.error)]));
  const error = new EdriError(code, message, failed, position && Number(position));
  // The first put creates the bucket "default", so it counts as existing.
  if (code === "not_found" && stream?.startsWith("kv/") && stream !== "kv/default") missingBuckets.add(error);
  return error;
}
