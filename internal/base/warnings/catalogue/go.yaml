title: Go programs
warnings:
  - code: jitter-skips-fires
    in: [go, cli]
    meaning: A schedule's jitter is longer than its interval, so its overlap policy skips some fires.
    remedy: Shorten the jitter, or choose the overlap policy that buffers all fires.

  - code: list-ignores-at
    in: [go]
    meaning: A list of keys ignores the option `At`, and returns the current values.
    remedy: Read each earlier value with `Get`.

  - code: incomplete-purge
    in: [go]
    meaning: A purge by prefix may have left streams that you may not read.
    remedy: Purge each of these streams by its name.

  - code: error-details-too-large
    in: [go]
    meaning: An error is recorded without its details, which exceed the size limit.
    remedy: Store large data elsewhere, and put its name into the details.

  - code: continued-despite-error
    in: [go]
    meaning: A workflow has returned `ContinueAsNew` joined with another error, which is lost.
    remedy: Handle the error before the run continues.

  - code: signal-lost-in-race
    in: [go]
    meaning: A coroutine that lost a race has received a signal, and the code never read its result.
    remedy: Pass the signal's `Channel` to `First`, or use `ReceiveFor`.

  - code: tunnel-loses-effects
    in: [go]
    meaning: A retry would lose the effects that a tunnel's handler adds to `EffectsFrom` for a message.
    remedy: Pass these effects to `Commit`.
