"""Prints what the SDK makes of each run event. run_events.mjs does the same."""

import json

import edri

rows = []
with edri.Client() as client:
    for event in client.read(types=edri.RunEvent.TYPES):
        e = edri.RunEvent.of(event)
        error = e.error or edri.Failure("")
        run = [e.kind, e.workflow, e.run.id, e.run.number, e.status, e.paused, e.blocked]
        rows.append([*run, e.reason, e.previous, e.input, e.result, error.type, error.message, error.details])
print(json.dumps(rows))
