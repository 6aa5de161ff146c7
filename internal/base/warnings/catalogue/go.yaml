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

  - code: late-watch
    in: [go]
    meaning: A watch could not connect when it was created, so it lacks the changes until its first connection.
    remedy: Read the keys again, or begin the watch at a position.

  - code: incomplete-purge
    in: [go]
    meaning: A purge by prefix may have left streams that you may not read.
    remedy: Purge each of these streams by its name.
