// Notices when a decider's functions change a value that they must not change.

import { hasPrivateFields } from "../values/round-trip.js";

/** All that a value consists of, at one moment. */
export class Image {
  readonly #parts: unknown[] = [];
  /** The value has private fields, whose changes the image cannot show. */
  isPartial = false;

  constructor(private readonly value: unknown) {
    const numbers = new Map<object, number>();
    const waiting = [value];
    while (waiting.length) {
      const part = waiting.pop();
      if (typeof part !== "object" || part === null) this.#parts.push(typeof part === "function" ? Function : part);
      else if (numbers.has(part)) this.#parts.push(Map, numbers.get(part));
      else {
        numbers.set(part, numbers.size);
        this.#open(part, waiting);
      }
    }
  }

  hasChanged(): boolean {
    const now = new Image(this.value).#parts;
    return now.length !== this.#parts.length || now.some((part, i) => !Object.is(part, this.#parts[i]));
  }

  #open(part: object, waiting: unknown[]): void {
    const before = waiting.length;
    if (Array.isArray(part) || part instanceof Set || part instanceof Map) for (const item of part) waiting.push(item);
    else if (part instanceof Date) waiting.push(part.getTime());
    else {
      this.isPartial ||= hasPrivateFields(part);
      for (const name of Object.keys(part)) waiting.push(name, (part as Record<string, unknown>)[name]);
    }
    this.#parts.push(Object.getPrototypeOf(part), waiting.length - before);
  }
}

/** Keeps an initial state that no aggregate uses. It changes only if initial returns shared parts. */
export class InitialGuard {
  #image?: Image;

  constructor(private readonly initial: () => unknown) {}

  /** Calls a function. Throws if the shared parts have changed, in that call or before. */
  async watch<T>(call: () => T | Promise<T>): Promise<T> {
    const image = (this.#image ??= this.#firstImage());
    const check = () => {
      if (image.hasChanged())
        throw new TypeError("evolve or decide has changed a value that all aggregates share: let initial make a new value in each call");
    };
    return (async () => call())().finally(check);
  }

  #firstImage(): Image {
    const unused = this.initial();
    if (typeof unused === "object" && unused !== null && hasPrivateFields(unused) && unused === this.initial())
      throw new TypeError("initial returns one object with private fields for all aggregates: let it make a new object in each call");
    return new Image(unused);
  }
}
