title: The command line
warnings:
  - code: ignored-flag
    in: [cli]
    meaning: A flag has no effect, because it is repeated or does not apply beside the other flags.
    remedy: Remove the flag, or add the flag that the message names.

  - code: space-in-type
    in: [cli]
    meaning: A space in a list of types is part of a type's name.
    remedy: Separate the types by commas without spaces.

  - code: doubtful-time
    in: [cli]
    meaning: A flag may name another time than you mean. For example, a date means 00:00, and `m` means minutes.
    remedy: Write the time in the form that the message shows, and check its date.

  - code: action-replaced
    in: [cli]
    meaning: An update has replaced the whole action of a schedule.
    remedy: Repeat the action's other flags in the update.

  - code: target-changed
    in: [cli]
    meaning: An update has removed a push's signature or headers, or has changed whose permissions it uses.
    remedy: Repeat the flag that the message names, or let the earlier owner make the update.

  - code: retention-overlap
    in: [cli]
    meaning: A retention rule has no effect, because a broader rule deletes its events earlier.
    remedy: Raise the broader rule's age, or narrow its prefixes.

  - code: deletion-consequence
    in: [cli]
    meaning: A deletion or dismissal affects other work, such as subscriptions or unread signals.
    remedy: Check the work that the message names.

  - code: earlier-tunnel-input
    in: [cli]
    meaning: The tunnel already has input from an earlier command.
    remedy: Send only the rest of the input, or open a new tunnel.

  - code: failed-run-differs
    in: [cli]
    meaning: The new code differs from the history of a failed run, so a retry of that run may not replay.
    remedy: Retry or dismiss the run before you deploy.
