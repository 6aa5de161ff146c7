title: Reads
warnings:
  - code: deleted-events
    in: [go, python, typescript, cli]
    meaning: The result lacks events that were deleted, or that you may not read.
    remedy: Begin the read after the gap, or keep the events for longer.

  - code: unmatched-field
    in: [go, python, typescript, cli]
    meaning: No event had a field that a `where` condition names. Or a tail or an export, which must not stop, has met a later event whose value does not fit the condition.
    remedy: Check the field and the value that the message names.

  - code: literal-star
    in: [python, typescript]
    meaning: The name of a stream or key ends with `*`, which is not a wildcard.
    remedy: Use the option for a prefix, without the `*`.

  - code: reverse-start
    in: [python, typescript]
    meaning: A reverse read begins at the newest event, and ends at the start position.
    remedy: To page backwards, use a batch's cursor.
