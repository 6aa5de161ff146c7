title: Python
warnings:
  - code: signal-left-unread
    in: [python]
    meaning: "`flow.first` has picked an expired timer, although a signal has also arrived. This happens only below feature level 8, and in runs that keep an earlier rule."
    remedy: Check `flow.pending` after the timer wins.


  - code: value-changed-later
    in: [python]
    meaning: Several events that a handler returns share one object, so all get its latest state. In an older run, a compensation gets the latest state of its arguments.
    remedy: Pass a copy of the object.


  - code: middleware-skipped
    in: [python]
    meaning: An App has both kinds of middleware, so a step or handler that is not async runs only inside the plain ones.
    remedy: If you mean that, declare the async middleware with `@app.around(only_async=True)`. Otherwise, define it with plain `def`.
  - code: unset-fields
    in: [python]
    meaning: The unset fields of a Pydantic model [arrive as set](sdk/values-python.md#unset-fields) if their default is not `None`, or if an open run has sent them so before. A partial update may then overwrite data.
    remedy: Send `model_dump(mode="json", exclude_unset=True)` as a `dict`.
