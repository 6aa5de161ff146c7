title: Values and options
warnings:
  - code: lossy-value
    in: [go, python, typescript]
    meaning: A part of a value would not arrive, such as a private field. That is an error, except in an [older run](compatibility/older-runs.md), and for an error's details in Go.
    remedy: Send the data in a type that JSON can hold. See [Values](sdk/values.md).

  - code: changed-value
    in: [go, python]
    meaning: A value may arrive in another form than you sent it, for example as a rounded number.
    remedy: Use a type that keeps the value, or silence the code if the receiver does not need the exact form.

  - code: snapshot-skipped
    in: [go, python, typescript]
    meaning: A decider cannot read or store the [snapshot](../guides/events/long-lived-aggregates.md#keep-snapshots) of an aggregate. Commands still work, but their loads read more events.
    remedy: Remove the cause that the warning names, such as a missing permission or a state that is too large. Until then, keep all events of the stream.

