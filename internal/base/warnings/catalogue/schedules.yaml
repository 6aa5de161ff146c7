title: Schedules
warnings:
  - code: catch-up-skipped
    in: [go, python, typescript, cli]
    meaning: The schedule fires all missed times at once, so its overlap policy skips most of them.
    remedy: Choose the overlap policy that buffers all fires.
    text: "the overlap policy skips most missed times: use the policy buffer_all (OverlapBufferAll in Go)"

  - code: schedule-limit-restarts
    in: [go, python, typescript, cli]
    meaning: A limit that you add to a schedule does not count the earlier fires.
    remedy: Subtract the earlier fires from the limit.
    text: "the new limit does not count the fires so far"

  - code: schedule-ended
    in: [go, python, cli]
    meaning: The schedule does not fire, because it has reached its limit or its end.
    remedy: Raise the limit, or give a later end.

  - code: schedule-not-fired
    in: [python, typescript]
    meaning: A triggered schedule did not fire.
    remedy: Fix the cause that the message names, and trigger the schedule again.
