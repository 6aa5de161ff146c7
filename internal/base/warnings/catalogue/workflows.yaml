title: Workflows
warnings:
  - code: doubtful-start
    in: [go, python, typescript, cli]
    meaning: A start has returned a run that may not do the work, such as a run that is being canceled.
    remedy: Follow the message, which names the cause.

  - code: repair-risk
    in: [go, python, typescript, cli]
    meaning: A retry or reset takes a [risk](../workflows-operating.md#risks-of-a-repair) that the call has not accepted.
    remedy: Preview the repair, and accept the risks that you want to take.

  - code: query-of-old-run
    in: [python, typescript]
    meaning: A query went to a run that has continued as new.
    remedy: Pass the run's id to ask the latest run.

  - code: dropped-step-option
    in: [go, python, typescript]
    meaning: The options of a call replace an option that the step declares.
    remedy: Repeat the step's option in the call.
