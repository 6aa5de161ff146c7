title: Workflows
warnings:
  - code: doubtful-start
    in: [go, python, typescript, cli]
    meaning: A start has returned a run that may not do the work, such as a run that is being canceled.
    remedy: Follow the message, which names the cause.

  - code: repair-risk
    in: [go, python, typescript, cli]
    meaning: A retry or reset takes a [risk](../operate/workflows/risks.md) that the call has not accepted.
    remedy: Preview the repair, and accept the risks that you want to take.

  - code: dropped-step-option
    in: [go, python, typescript]
    meaning: The options of a call replace an option that the step declares.
    remedy: Repeat the step's option in the call.

  - code: missing-await
    in: [python, typescript]
    meaning: Workflow code makes a wait or a future, but does not await it.
    remedy: Add the `await`, or remove the call.

  - code: side-effect-in-workflow
    in: [python, typescript]
    meaning: Workflow code has a side effect, such as a new process or an HTTP request, which each replay repeats.
    remedy: Move the call into a step.

  - code: timestamp-as-duration
    in: [python, typescript]
    meaning: "`sleep` got a number that looks like a timestamp, so the run sleeps for decades."
    remedy: Subtract the run's current time. In TypeScript, you can also pass a `Date`.

  - code: validator-returns-false
    in: [python, typescript]
    meaning: The validator of an update returns false, which accepts the update.
    remedy: Raise an error to reject the update.
