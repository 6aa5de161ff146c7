title: Schedules
warnings:
  - code: schedule-ended
    in: [go, python, cli]
    meaning: The schedule does not fire, because it has reached its limit or its end.
    remedy: Raise the limit, or give a later end.

