// Commits that take effect once, however often they are sent.
//
// The cluster executes each sequence of a session once, and answers a repeat with the kept result.
// A session here carries one request at a time, so concurrent callers use several sessions.
//
// An error does not say whether the commit used its sequence: a node may refuse a retry although the
// first attempt took effect. So a fence follows, an empty commit with the same sequence. If the commit
// was executed, the fence gets its result. Otherwise the fence uses the sequence, and the commit can
// never be executed.

import { refusal, sawResult } from "./connection/revisions.js";
import { EdriError, hasCode, OutcomeUnknown } from "./errors.js";
import { encode, keptErrors, type Session } from "./connection/session.js";
import { type Transport, Tries } from "./transport.js";
import { fromBase64, type Message } from "./wire.js";

// Further commits wait for their turn. Each one under way needs a session and a connection.
const maxCommits = 64;

/** A pool of sessions. One whose sequence is uncertain is dropped, and expires in the cluster. */
export class Sessions {
  readonly #idle: Session[] = [];
  readonly #waiting: (() => void)[] = [];
  #commits = 0;

  constructor(protected readonly transport: Transport) {}

  /** Returns the edri.v1.CommitResult of one or more operations. With each, they fail one by one. */
  async commit(ops: Message[], each = false, tries = new Tries(this.transport.timeoutMs)): Promise<Message> {
    return this.inTurn(() => this.execute(ops, each, tries));
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#idle.splice(0).map((s) => this.#send(s, [{ closeSession: {} }], new Tries(1000))));
  }

  protected async inTurn<T>(send: () => Promise<T>): Promise<T> {
    if (++this.#commits > maxCommits) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await send();
    } finally {
      this.#commits--;
      this.#waiting.shift()?.();
    }
  }

  protected async execute(ops: Message[], each: boolean, tries: Tries, sentIn?: Session): Promise<Message> {
    for (;;) {
      const session = sentIn ?? (await this.take(tries));
      const refused = !sentIn && refusal(this.transport.epochs, session.epochHex, ops);
      if (refused) {
        this.#idle.push(session);
        throw refused;
      }
      let result;
      try {
        result = await this.#send(session, ops, tries, each);
        this.release(session);
      } catch (error) {
        if (!tries.inDoubt && hasCode(error, "session_expired", "epoch_changed")) continue;
        result = await this.#fence(session, error, tries);
      }
      sawResult(session.epochHex, ops, result);
      return result;
    }
  }

  protected async take(tries: Tries): Promise<Session> {
    while (tries.leftMs > 0) {
      // An unused session does no harm, so doubt about opening one does not count.
      const session = this.#idle.pop() ?? (await this.#open(new Tries(tries.leftMs)));
      if (session.epochHex === this.transport.epochs.current) return session;
    }
    throw new EdriError("unavailable", "the commit got no session in time");
  }

  async #fence(session: Session, error: unknown, tries: Tries): Promise<Message> {
    const { inDoubt } = tries; // a lost answer to the fence adds no doubt about the commit
    let result;
    try {
      result = await this.#send(session, [], tries);
    } catch (answer) {
      if (hasCode(answer, ...keptErrors)) {
        this.release(session);
        throw answer;
      }
      throw inDoubt ? new OutcomeUnknown("the commit was sent and may take effect", { cause: error }) : error;
    }
    this.release(session);
    if (!result.results?.length) throw error;
    return result;
  }

  async #open(tries: Tries): Promise<Session> {
    for (;;) {
      // The epoch comes first: a session must never be paired with a later epoch than its own.
      const { epoch } = await this.transport.call("Cluster/Status", {}, { tries });
      if (epoch) {
        const epochHex = Array.from(fromBase64(epoch), (byte) => byte.toString(16).padStart(2, "0")).join("");
        this.transport.epochs.meet(epochHex);
        const opened = await this.transport.call("Events/Commit", { epoch, ops: [{ openSession: {} }] }, { tries });
        return { epoch, epochHex, id: opened.results[0].sessionOpened.session, done: 0, reserved: 0 };
      }
      this.transport.failOver();
      await this.transport.backOff(tries, new EdriError("unavailable", "the node has not joined a cluster"));
    }
  }

  #send(session: Session, ops: Message[], tries: Tries, each = false): Promise<Message> {
    return this.transport.call("Events/Commit", { ...encode(session, ops, 0), each: each || undefined }, { tries });
  }

  protected release(session: Session, used = 1): void {
    session.done += used;
    if (session.done >= session.reserved) this.#idle.push(session);
  }
}
