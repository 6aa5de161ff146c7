title: Python
warnings:
  - code: missing-raise
    in: [python]
    meaning: Workflow code makes a `ContinueAsNew`, but does not raise it.
    remedy: Add the `raise`.

  - code: signal-left-unread
    in: [python]
    meaning: "`flow.first` has picked an expired timer, although a signal has also arrived."
    remedy: Check `flow.pending` after the timer wins.

  - code: generator-not-closed
    in: [python]
    meaning: A run from an earlier release skips the steps in the `finally` block of an unfinished async generator.
    remedy: Check whether the run needs a manual cleanup.

  - code: default-not-used
    in: [python]
    meaning: A missing input arrives as `None`, so the parameter does not get its default.
    remedy: Use `None` as the default, and choose the value inside the function.

  - code: value-changed-later
    in: [python]
    meaning: An effect gets the latest state of an object, and not the state that it had when you passed it. In an older run, so does a compensation.
    remedy: Pass a copy of the object.

  - code: handler-error-in-step
    in: [python]
    meaning: A step raises `Problem`, which does not end its retries.
    remedy: Raise `edri.Failure` with `final=True`.

  - code: error-class-lost
    in: [python]
    meaning: A step's declared exception cannot reach the workflow as its own class.
    remedy: Catch it in the step, and raise your own class with a unique name.

  - code: unbound-method
    in: [python]
    meaning: A decorator stands on a method, and edri has no instance to call it on.
    remedy: Call the decorator with the method of an instance.

  - code: middleware-skipped
    in: [python]
    meaning: An async middleware does not wrap a step or handler that is not async.
    remedy: Define the middleware with plain `def`.

  - code: context-variable-kept
    in: [python]
    meaning: A handler sets a context variable, which later events on its thread will see.
    remedy: Reset the variable if it belongs to one event.

  - code: shared-event-type
    in: [python]
    meaning: A handler has several classes for one event type, but always gets the same class.
    remedy: Use one class, with defaults for the newer fields.

  - code: generic-event-type
    in: [python]
    meaning: A generic Pydantic model with type arguments is a separate event type.
    remedy: Use the model without brackets, or a subclass with its own `@edri.event`.

  - code: aliased-field
    in: [python]
    meaning: A match names a field of a Pydantic model, but the events have the field's alias.
    remedy: Match the alias.

  - code: unset-fields
    in: [python]
    meaning: The unset fields of a Pydantic model [arrive as set](sdk/values-python.md#unset-fields), so a partial update may overwrite data.
    remedy: Send `model_dump(mode="json", exclude_unset=True)` as a `dict`.

  - code: unchecked-constraint
    in: [python]
    meaning: An annotation such as `PositiveInt` is checked only inside a Pydantic model.
    remedy: Put the value into a model.
