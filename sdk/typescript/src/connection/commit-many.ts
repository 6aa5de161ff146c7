// Sends several commits in one request.
//
// A request may have several commits with consecutive sequences. The cluster executes none of them before
// its predecessor, so they keep their order. A commit that may have been executed keeps its sequence.

import { refusal, sawResult } from "./revisions.js";
import { OutcomeUnknown } from "../errors.js";
import { decodeError, doubtful } from "../server.js";
import { encode, type Session } from "./session.js";
import { Sessions } from "../sessions.js";
import { Tries } from "../transport.js";
import type { Message } from "../wire.js";

// The cluster gives these instead of a commit's result.
const noResults = ["session_expired", "epoch_changed", "unavailable", "outcome_unknown"];

/** A commit's edri.v1.CommitResult, or its error. */
export type Outcome = { result: Message } | { error: unknown };

/** Sessions whose commits can share a request. */
export class SharingSessions extends Sessions {
  /**
   * Executes commits in order, and returns the outcomes of the first ones. The others will never take effect.
   * It returns at least one outcome. An exception applies to all commits.
   */
  commitMany(commits: Message[][]): Promise<Outcome[]> {
    const tries = new Tries(this.transport.timeoutMs);
    return this.inTurn(async () => {
      const session = await this.take(tries);
      const sent = takeWhile(commits, (ops) => !refusal(this.transport.epochs, session.epochHex, ops));
      const outcomes = sent.length > 1 ? await this.#sendMany(session, sent, tries) : [];
      if (tries.inDoubt) session.reserved = session.done + sent.length;
      this.release(session, outcomes.length);
      if (tries.inDoubt && outcomes.length < sent.length) {
        outcomes.push(...(await this.#resolve(session, sent.slice(outcomes.length), tries)));
      } else if (outcomes.length < commits.length) {
        tries.inDoubt = false;
        // Alone, the commit gets its retries or its own error.
        outcomes.push(await outcomeOf(this.execute(commits[outcomes.length], false, tries)));
      }
      return outcomes;
    });
  }

  /** Returns the outcomes up to the first commit without a result. */
  async #sendMany(session: Session, commits: Message[][], tries: Tries): Promise<Outcome[]> {
    let answers: Message[];
    try {
      const request = { commits: commits.map((ops, i) => encode(session, ops, i)) };
      answers = (await this.transport.call("Commits/CommitMany", request, { tries })).results ?? [];
    } catch {
      return [];
    }
    const known = takeWhile(answers, isResult);
    tries.inDoubt ||= answers.slice(known.length).some((a) => isResult(a) || doubtful.includes(a.error.code));
    return known.map((result, i) => {
      sawResult(session.epochHex, commits[i], result);
      return result.error ? { error: decodeError(result.error) } : { result };
    });
  }

  /** Repeats commits that may have been executed, one by one and with their sequences. */
  async #resolve(session: Session, commits: Message[][], tries: Tries): Promise<Outcome[]> {
    const outcomes: Outcome[] = [];
    for (const ops of commits) {
      tries.inDoubt = true;
      const outcome = await outcomeOf(this.execute(ops, false, tries, session));
      if ("error" in outcome && outcome.error instanceof OutcomeUnknown) {
        return commits.map((_, i) => outcomes[i] ?? outcome);
      }
      outcomes.push(outcome);
      tries = new Tries(this.transport.timeoutMs);
    }
    return outcomes;
  }
}

/** Reports whether an edri.v1.CommitResult is the outcome of a commit that has used its sequence. */
function isResult(answer: Message): boolean {
  return !answer.open && !noResults.includes(answer.error?.code);
}

function outcomeOf(commit: Promise<Message>): Promise<Outcome> {
  return commit.then(
    (result) => ({ result }),
    (error: unknown) => ({ error }),
  );
}

function takeWhile<T>(items: T[], holds: (item: T) => boolean): T[] {
  const end = items.findIndex((item) => !holds(item));
  return end < 0 ? items : items.slice(0, end);
}
