// Tells whether workflow code still waits for a promise.
//
// JavaScript does not tell a promise that it has lost a race. So the promise of a wait notes what consumes it: `await`,
// `then`, or a combinator such as Promise.race. An `await` cannot be taken back, even if its async function loses a race.

type Callback = ((value: unknown) => unknown) | null | undefined;
type Combinator = (this: unknown, members: unknown) => unknown;

class Interest {
  /** The interest in each promise that was made from this promise. */
  readonly derived = new Set<Interest>();
  hasAwait = false;
  /** How a combinator has ended without this promise: "lost" after a race, and "left" after a rejected Promise.all. */
  givenUp?: "lost" | "left";

  /** A promise from `then` has a callback, which wants the value even if no code uses that promise. */
  constructor(private readonly hasCallback = false) {}

  get state(): "awaited" | "lost" | "left" | "unused" {
    if (this.hasAwait) return "awaited";
    let { givenUp } = this;
    for (const { state } of this.derived) {
      if (state === "awaited") return state;
      if (state !== "unused" && givenUp !== "lost") givenUp = state;
    }
    return givenUp ?? (this.hasCallback ? "awaited" : "unused");
  }
}

const interests = new WeakMap<object, Interest>();
const firstUses = new WeakMap<object, () => void>();
/** A method of Promise is running, whose own use of a promise does not count. */
let isDeriving = false;

/** Both `await` and `then` read a promise's constructor. A subclass would change the order in which code wakes. */
const watched: object = Object.create(Promise.prototype, {
  constructor: {
    get(this: object) {
      firstUses.get(this)?.();
      firstUses.delete(this);
      const interest = interests.get(this);
      if (interest && !isDeriving) interest.hasAwait = true;
      return Promise;
    },
  },
  then: {
    writable: true,
    value(this: object, onValue: Callback, onError: Callback) {
      return derive([this], new Interest(!!onValue), () => Promise.prototype.then.call(this, onValue, onError));
    },
  },
  finally: {
    writable: true,
    value(this: object, onEnd: () => void) {
      return derive([this], new Interest(true), () => Promise.prototype.finally.call(this, onEnd));
    },
  },
});

/** Calls a function when code first awaits a promise, or makes another promise from it. */
export function onFirstUse(promise: object, call: () => void): void {
  firstUses.set(promise, call);
  Object.setPrototypeOf(promise, watched);
}

/** Lets isAwaited and hasLostRace answer for a new promise. */
export function track(promise: object, interest = new Interest()): void {
  interests.set(promise, interest);
  Object.setPrototypeOf(promise, watched);
}

export function isAwaited(promise: object): boolean {
  return interests.get(promise)?.state === "awaited";
}

/** Reports whether a race has ended without an open promise, and no other code waits for that promise. */
export function hasLostRace(promise: object): boolean {
  return interests.get(promise)?.state === "lost";
}

/** Wraps a combinator of Promise. It gives up its members when it rejects. A race also does so when it resolves. */
export function tracking(real: Combinator, isRace: boolean): Combinator {
  return function (given) {
    if (this !== Promise || !(Symbol.iterator in Object(given))) return real.call(this, given);
    let members: object[];
    try {
      members = [...(given as Iterable<object>)];
    } catch (error) {
      return Promise.reject(error);
    }
    if (!members.some((member) => interests.has(member))) return real.call(this, members);
    const interest = new Interest();
    const giveUp = () => {
      for (const member of members) {
        const source = interests.get(member);
        if (source?.derived.delete(interest)) source.givenUp = isRace ? "lost" : "left";
      }
    };
    return derive(members, interest, () => {
      const promises = members.map((member) => Promise.resolve(member));
      // It needs a promise of its own: a callback on the code's promise would hide an unhandled rejection.
      (real.call(this, promises) as Promise<unknown>).then(isRace ? giveUp : undefined, giveUp);
      return real.call(this, promises) as object;
    });
  };
}

/** Makes a promise from others, and passes the interest in it on to them. */
function derive(sources: object[], interest: Interest, make: () => object): object {
  if (isDeriving || !sources.some((source) => interests.has(source))) return make();
  isDeriving = true;
  try {
    const promise = make();
    track(promise, interest);
    for (const source of sources) interests.get(source)?.derived.add(interest);
    return promise;
  } finally {
    isDeriving = false;
  }
}
