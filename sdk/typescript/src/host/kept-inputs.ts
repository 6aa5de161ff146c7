// Large inputs of steps stay in the worker, and the host gets their digests. docs/internals/host-steps.md has the rules.

import { digestOf, sizeOf } from "../values/input-digest.js";
import { toJSON } from "../values/exact-json.js";
import type { Message } from "../wire.js";

const inputsMark = "edri.inputs";
const maxSentBytes = 64 << 10;
/** The host refuses a larger value. */
const maxRecordedBytes = (1 << 20) - 4096;
const maxInputBytes = 64 << 20;
const maxBytesPerCharacter = 6;

/** The inputs of one connection. An input stays while its copy or the host holds it. */
export class InputStore {
  readonly #kept = new Map<number, { json: string; holders: number }>();
  #lastRef = 0;

  add(json: string): number {
    this.#lastRef++;
    this.#kept.set(this.#lastRef, { json, holders: 1 });
    return this.#lastRef;
  }

  get(ref: number): string | undefined {
    return this.#kept.get(ref)?.json;
  }

  hold(ref: number): void {
    const kept = this.#kept.get(ref);
    if (kept) kept.holders++;
  }

  release(ref: number): void {
    const kept = this.#kept.get(ref);
    if (!kept) return;
    kept.holders--;
    if (kept.holders === 0) this.#kept.delete(ref);
  }

  disconnected(): void {
    this.#kept.clear();
  }
}

/** The members of a Copy that its inputs use. */
interface InputOwner {
  readonly host: { readonly inputs: InputStore };
  readonly program: { readonly recordsInputs: boolean };
  readonly versions: Map<string, number>;
  adopts(name: string): boolean;
}

/** The inputs that one copy holds. */
export class CopyInputs {
  #refsBySeq?: Map<number, number>;

  constructor(private readonly copy: InputOwner) {}

  /** Notes from a turn's marks whether the run has had an input of over 1 MiB. */
  readMarks(marks: Message): void {
    if (Object.hasOwn(marks, inputsMark)) this.copy.versions.set(inputsMark, 1);
  }

  /** Takes a step's command and its JSON. Returns the JSON to send, which has a digest if the input is large. */
  shrink(seq: number, command: Message, text: string): string {
    const { host, program } = this.copy;
    if (text.length * maxBytesPerCharacter <= maxSentBytes) return text;
    const { value = null, ...rest } = command;
    const json = toJSON(value);
    const bytes = sizeOf(json);
    if (bytes <= (command.recordInput || program.recordsInputs ? maxRecordedBytes : maxSentBytes)) return text;
    if (bytes > maxRecordedBytes && !this.copy.adopts(inputsMark)) return text;
    if (bytes > maxInputBytes) return toJSON({ ...rest, digest: { bytes } }); // the host fails the step
    const digest = { ...digestOf(command.name, json), bytes, ref: host.inputs.add(json) };
    this.#refsBySeq ??= new Map();
    this.#refsBySeq.set(seq, digest.ref);
    return toJSON({ ...rest, digest });
  }

  release(seq: number): void {
    const ref = this.#refsBySeq?.get(seq);
    if (ref === undefined) return;
    this.#refsBySeq?.delete(seq);
    this.copy.host.inputs.release(ref);
  }

  releaseAll(): void {
    for (const seq of this.#refsBySeq?.keys() ?? []) this.release(seq);
  }
}
