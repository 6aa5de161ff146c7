// Commits that take effect once, however often they are sent.
//
// The cluster executes each sequence of a session once, and answers a repeat with the kept result.
// A session here carries one commit at a time, so concurrent callers use several sessions.
//
// An error does not say whether the commit used its sequence: a node may refuse a retry although the
// first attempt took effect. So a fence follows, an empty commit with the same sequence. If the commit
// was executed, the fence gets its result. Otherwise the fence uses the sequence, and the commit can
// never be executed.

import { EdriError, hasCode, OutcomeUnknown } from "./errors.js";
import { type Transport, Tries } from "./transport.js";
import { fromBase64, type Message } from "./wire.js";

// Further commits wait for their turn. Each one under way needs a session and a connection.
const maxCommits = 64;

// Nothing in an empty commit can cause these. If a fence gets one, it is the commit's kept result.
const results = [
  "revision_conflict",
  "id_conflict",
  "check_failed",
  "exists",
  "not_found",
  "run_ended",
  "invalid",
  "too_large",
  "quota_exceeded",
];

interface Session {
  /** A cluster that was restored from a backup gives the same ids to other sessions. */
  epoch: string;
  epochHex: string;
  id: string;
  /** The last sequence that is known to be used. */
  done: number;
}

/** A pool of sessions. One whose sequence is uncertain is dropped, and expires in the cluster. */
export class Sessions {
  readonly #idle: Session[] = [];
  readonly #waiting: (() => void)[] = [];
  #commits = 0;

  constructor(private readonly transport: Transport) {}

  /** Returns the edri.v1.CommitResult of one or more operations. With each, they fail one by one. */
  async commit(ops: Message[], each = false, tries = new Tries(this.transport.timeoutMs)): Promise<Message> {
    if (++this.#commits > maxCommits) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await this.#commit(ops, each, tries);
    } finally {
      this.#commits--;
      this.#waiting.shift()?.();
    }
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#idle.splice(0).map((s) => this.#send(s, [{ closeSession: {} }], new Tries(1000))));
  }

  async #commit(ops: Message[], each: boolean, tries: Tries): Promise<Message> {
    while (tries.leftMs > 0) {
      // An unused session does no harm, so doubt about opening one does not count.
      const session = this.#idle.pop() ?? (await this.#open(new Tries(tries.leftMs)));
      const { epochs } = this.transport;
      if (session.epochHex !== epochs.current) continue;
      const refusal = epochs.refusal(ops);
      if (refusal) {
        this.#idle.push(session);
        throw refusal;
      }
      let result;
      try {
        result = await this.#send(session, ops, tries, each);
        this.#release(session);
      } catch (error) {
        if (!tries.inDoubt && hasCode(error, "session_expired", "epoch_changed")) continue;
        result = await this.#fence(session, error, tries);
      }
      epochs.sawResult(session.epochHex, ops, result);
      return result;
    }
    throw new EdriError("unavailable", "the commit got no session in time");
  }

  async #fence(session: Session, error: unknown, tries: Tries): Promise<Message> {
    const { inDoubt } = tries; // a lost answer to the fence adds no doubt about the commit
    let result;
    try {
      result = await this.#send(session, [], tries);
    } catch (answer) {
      if (hasCode(answer, ...results)) {
        this.#release(session);
        throw answer;
      }
      throw inDoubt ? new OutcomeUnknown("the commit was sent and may take effect", { cause: error }) : error;
    }
    this.#release(session);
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
        return { epoch, epochHex, id: opened.results[0].sessionOpened.session, done: 0 };
      }
      this.transport.failOver();
      await this.transport.backOff(tries, new EdriError("unavailable", "the node has not joined a cluster"));
    }
  }

  #send({ epoch, id, done }: Session, ops: Message[], tries: Tries, each = false): Promise<Message> {
    const commit = { epoch, session: id, sequence: done + 1, ackedThrough: done, ops, each: each || undefined };
    return this.transport.call("Events/Commit", commit, { tries });
  }

  #release(session: Session): void {
    session.done++;
    this.#idle.push(session);
  }
}
