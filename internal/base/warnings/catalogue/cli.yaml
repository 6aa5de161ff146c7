title: The command line
warnings:
  - code: doubtful-time
    in: [cli]
    meaning: A delayed event's time has passed.
    remedy: Check the time.

  - code: target-changed
    in: [cli]
    meaning: An update has changed whose permissions a subscription's target uses.
    remedy: If you did not mean that, let the earlier owner make the update.

  - code: deletion-consequence
    in: [cli]
    meaning: A deletion or dismissal affects other work, such as subscriptions or unread signals.
    remedy: Check the work that the message names.

  - code: failed-run-differs
    in: [cli]
    meaning: The new code differs from the history of a failed run, so a retry of that run may not replay.
    remedy: Retry or dismiss the run before you deploy.
