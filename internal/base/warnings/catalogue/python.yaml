title: Python
warnings:
  - code: signal-left-unread
    in: [python]
    meaning: "`flow.first` has picked an expired timer, although a signal has also arrived."
    remedy: Check `flow.pending` after the timer wins.

  - code: generator-not-closed
    in: [python]
    meaning: A run from an earlier release skips the steps in the `finally` block of an unfinished async generator.
    remedy: Check whether the run needs a manual cleanup.

  - code: value-changed-later
    in: [python]
    meaning: Several events that a handler returns share one object, so all get its latest state. In an older run, a compensation gets the latest state of its arguments.
    remedy: Pass a copy of the object.

  - code: middleware-skipped
    in: [python]
    meaning: An async middleware does not wrap a step or handler that is not async.
    remedy: Define the middleware with plain `def`.

  - code: unset-fields
    in: [python]
    meaning: The unset fields of a Pydantic model [arrive as set](sdk/values-python.md#unset-fields) if their default is not `None`, or if an open run has sent them so before. A partial update may then overwrite data.
    remedy: Send `model_dump(mode="json", exclude_unset=True)` as a `dict`.
