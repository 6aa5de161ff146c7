"""A process worker for rules_test.go. Each event's data has the effects of its ack, or a key to read."""

import json
import sys


def send(kind, fields):
    print(json.dumps({kind: fields}), flush=True)


send("hello", {"protocol": 1})
for line in sys.stdin:
    message = json.loads(line)
    if delivery := message.get("deliver"):
        data = delivery["event"]["data"]
        send("get" if "bucket" in data else "ack", {"id": delivery["id"], **data})
    elif value := message.get("value"):
        if value.get("noBucket"):
            send("park", {"id": value["id"], "reason": "the bucket does not exist"})
        else:
            send("ack", {"id": value["id"]})
    elif "ping" in message:
        send("heartbeat", {})
