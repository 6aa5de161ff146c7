title: TypeScript
warnings:
  - code: unlisted-queue
    in: [typescript]
    meaning: Only a call of `ctx.run` names this queue, so the worker could not set its limits when it started.
    remedy: List the queue in the option `queues` of `work`.

  - code: outer-context
    in: [typescript]
    meaning: The function of `withTimeout` uses the outer context, so the timeout does not stop its work.
    remedy: Use the context that the function receives.

  - code: ignored-input
    in: [typescript]
    meaning: "`compensate` got a function and an input, but passes an input only to a step."
    remedy: Pass a step, or use the input inside the function.

  - code: schema-mismatch
    in: [typescript]
    meaning: Workflow code sends a value that does not fit the schema of its reader.
    remedy: Correct the field that the message names.

  - code: transformed-twice
    in: [typescript]
    meaning: A run continues as new with its parsed input, which the schema then transforms again.
    remedy: Pass the input as a client would.

  - code: unnamed-error
    in: [typescript]
    meaning: "`nonRetryable` lists a class whose errors have the name `Error`, so the step is retried."
    remedy: Set `name` in the class, or list the class in `throws`.

  - code: dropped-cookies
    in: [typescript]
    meaning: A handler's second call of `reply` drops the cookies of its first call.
    remedy: Call `reply` once.

  - code: traces-off
    in: [typescript]
    meaning: The program has registered a tracer, but the SDK cannot load `@opentelemetry/api`.
    remedy: Install that package beside the program.
