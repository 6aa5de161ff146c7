title: Schedules
warnings:
  - code: schedule-ended
    in: [go, python, cli]
    meaning: The schedule does not fire, because it has reached its limit or its end.
    remedy: Raise the limit, or give a later end.

  - code: schedule-not-fired
    in: [python, typescript]
    meaning: The overlap policy has skipped the fire of a triggered schedule.
    remedy: Trigger the schedule again when its run or request has ended.
