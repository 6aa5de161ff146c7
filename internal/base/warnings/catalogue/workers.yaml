title: Workers
warnings:
  - code: step-does-not-stop
    in: [host]
    meaning: A step's function still runs after its timeout or cancellation.
    remedy: Give the step's calls timeouts of their own.

  - code: step-succeeded-late
    in: [host]
    meaning: A step has succeeded after its timeout, so its result and effects are discarded.
    remedy: Raise the timeout, and pass the effect id to the outside system.

  - code: step-result-after-shutdown
    in: [host]
    meaning: A step has returned a result after a shutdown interrupted it. It counts as complete, although its work may not be.
    remedy: Let an interrupted step fail, so that another worker repeats it.

  - code: changed-call-input
    in: [host]
    meaning: The workflow's code has changed the input of a call that the run has recorded.
    remedy: Check that the run skips or repeats no work.

  - code: changed-wait
    in: [host]
    meaning: The workflow's code has changed a wait that has begun. The run keeps the recorded duration or match.
    remedy: To apply the change, reset the run to before the wait.

  - code: doubtful-wait
    in: [host]
    meaning: A run waits with a filter that may match no event.
    remedy: Check the part of the filter that the message names.

  - code: heartbeat-details-lost
    in: [go]
    meaning: "`HeartbeatDetails` has returned false, because the details of an earlier attempt do not fit its type."
    remedy: Read the details with the type that you pass to `Heartbeat`. After a deploy that changes that type, the step starts from the beginning.
