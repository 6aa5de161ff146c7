// Plays the turns and looks of one connection.
//
// Each turn has a callback of setImmediate to itself. Node drains all promise jobs before and after that
// callback. So until the next callback, all code that runs is the copy's, and needs no async context.

import process from "node:process";
import { setImmediate } from "node:timers";
import { Copy, type Program } from "./copy.js";
import { enter, leave } from "../runtime/guards.js";
import { runningStep } from "../runtime/running-step.js";
import type { Link } from "../host/link.js";
import { programOf } from "./workflow-function.js";
import type { Message } from "../wire.js";
import type { Workflow } from "./definitions.js";

const resolved = Promise.resolve();

/**
 * Holds a copy until it is dropped. V8 keeps the former tables of a Map until a full collection.
 * If these referred to the copies themselves, no dropped copy would be freed before then.
 */
interface Slot {
  copy?: Copy;
  /** How many turns and looks the copy has got. */
  received: number;
}

export class Copies {
  readonly #programs = new Map<string, Program>();
  readonly #copies = new Map<number, Slot>();

  constructor(
    workflows: readonly Workflow[],
    private readonly link: Link,
    private readonly warn: (message: string, error: unknown) => void,
    private readonly silence?: readonly string[],
  ) {
    for (const each of workflows) this.#programs.set(`${each.name}/${each.version}`, programOf(each));
  }

  turn(turn: Message): void {
    const { copy: id, start } = turn;
    const program = start && this.#programs.get(`${start.workflow}/${start.version}`);
    if (program) {
      const send = (line: string) => this.#copies.get(id)?.copy === copy && this.link.send(line);
      const copy: Copy = new Copy(id, start, program, send, this.warn, this.link, this.silence);
      this.#copies.set(id, { copy, received: 0 });
    }
    this.#schedule(id, (copy) => copy.play(turn));
  }

  /** Reports whether the host's offer of an early turn still holds. */
  mayPlayEarly({ copy, sent }: Message): boolean {
    return this.#copies.get(copy)?.received === sent;
  }

  look(look: Message): void {
    this.#schedule(look.copy, (copy) => copy.look(look));
  }

  /** The promises of a dropped copy never settle, so none of its code runs again. */
  drop(id: number): void {
    const slot = this.#copies.get(id);
    if (!slot) return;
    slot.copy?.inputs.releaseAll();
    slot.copy = undefined;
    this.#copies.delete(id);
  }

  disconnected(): void {
    this.#copies.clear();
  }

  #schedule(id: number, play: (copy: Copy) => Iterator<void>): void {
    const slot = this.#copies.get(id);
    const copy = slot?.copy;
    if (!copy) return;
    slot.received++;
    let entered = false;
    setImmediate(() => {
      entered = this.#copies.get(id)?.copy === copy;
      if (!entered) return;
      this.link.playing(id);
      enter(copy);
      const inputs = play(copy);
      // The code runs only in promise jobs, see host/interrupts.ts. A tick that such a job asks for comes after all of them.
      const advance = () => void resolved.then(give);
      const give = () => {
        if (!this.link.isInterrupted() && !inputs.next().done) process.nextTick(advance);
      };
      runningStep.run(undefined, advance); // a step may have started this worker
    });
    setImmediate(() => {
      if (!entered) return;
      leave();
      if (this.link.isInterrupted()) this.drop(id); // the watchdog has answered
      this.link.playing(0);
      copy.answer();
    });
  }
}
