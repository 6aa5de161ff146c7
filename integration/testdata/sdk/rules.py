"""Makes the call that its arguments name, for rules_test.go, and prints its error. rules.mjs does the same in TypeScript."""

import sys
from datetime import datetime

import edri

verb, name, value = sys.argv[1:]
calls = {
    "read": lambda: list(client.read(name)),
    "select": lambda: list(client.read(stream_prefix=value)),
    "get": lambda: client.get(name, bucket=value),
    "book": lambda: client.commit(edri.Append(name, edri.Event("paid", id=name)), edri.Put(name, int(value))),
    "subscribe": lambda: client.subscribe(name, stream=name, max_hold_age=3600),
    "start": lambda: client.start(value, id=name, conflict="use"),
    "update": lambda: client.update(name, value, id="7"),
    "signal": lambda: client.signal(edri.Run(name, int(value)), "end"),
    "schedule": lambda: client.schedule(name, edri.Put(name, 1), cron=value),
    "remind": lambda: client.append_later(name, edri.Event("due", id=name), at=datetime.fromisoformat(value.replace("Z", "+00:00"))),
}
with edri.Client(timeout=int(value) if verb == "read" else 50) as client:
    try:
        calls[verb]()
    except (edri.Error, ValueError) as error:
        print(error)
