title: Workflows
warnings:
  - code: doubtful-start
    in: [go, python, typescript, cli]
    meaning: While the feature level is held, a start has returned a run that is being canceled.
    remedy: Start again when that run has ended.

  - code: missing-await
    in: [python, typescript]
    meaning: Workflow code makes a wait or a future, and may have forgotten to await it.
    remedy: Add the `await`, or remove the call. To test whether a Python variable holds a future, use `is not None`.
