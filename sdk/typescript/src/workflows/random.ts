// Random values that each replay repeats. Histories depend on every bit: never change these formulas.

const increment = 0x9e3779b97f4a7c15n;

function mix(z: bigint): bigint {
  z = BigInt.asUintN(64, (z ^ (z >> 30n)) * 0xbf58476d1ce4e5b9n);
  z = BigInt.asUintN(64, (z ^ (z >> 27n)) * 0x94d049bb133111ebn);
  return z ^ (z >> 31n);
}

/** The generator SplitMix64. */
export class Random {
  #state: bigint;

  constructor(private readonly seed: bigint) {
    this.#state = seed;
  }

  /** Returns a separate sequence, which depends only on the seed and the index. */
  derive(index: number): Random {
    return new Random(mix(mix(BigInt.asUintN(64, this.seed)) ^ mix(BigInt(index) + increment)));
  }

  /** Returns a number from 0 to below 1. */
  fraction(): number {
    return Number(this.#next() >> 11n) / 2 ** 53;
  }

  uuid(): string {
    const hex = [this.#next(), this.#next()].map((bits) => bits.toString(16).padStart(16, "0")).join("");
    const variant = "89ab"[parseInt(hex[16], 16) % 4];
    return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}-${hex.slice(20)}`;
  }

  #next(): bigint {
    this.#state = BigInt.asUintN(64, this.#state + increment);
    return mix(this.#state);
  }
}

/**
 * The values of Math.random and randomUUID in one run. A new sequence starts whenever an operation begins or ends.
 * Otherwise a library that draws a value once per process would shift all later values in a replay.
 */
export class GlobalRandom {
  #index = 0;
  #current?: Random;

  constructor(private readonly source: Random) {}

  get current(): Random {
    this.#current ??= this.source.derive(this.#index);
    return this.#current;
  }

  reseed(seq: number, moment: "begin" | "end"): void {
    this.#index = 2 * seq + (moment === "end" ? 1 : 0);
    this.#current = undefined;
  }
}
