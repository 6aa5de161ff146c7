import json
import os

import edri
import httpx

app = edri.App()
service = httpx.AsyncClient(base_url=os.environ["SERVICE_URL"])


async def needs_person(change: edri.RunEvent) -> bool:
    if change.status == "running":
        return change.blocked
    unresolved = f"id = {json.dumps(change.run.id, ensure_ascii=False)} and unresolved = true"
    if change.run in [info.run async for info in app.client.runs(unresolved)]:
        return True
    # If the run has been deleted, only its event is left to judge by.
    return change.status in ("failed", "timed_out") and await app.client.describe(change.run) is None


@app.handler("run-alerts", concurrency=8)
async def alert(change: edri.RunEvent, delivery: edri.Delivery) -> None:
    if await needs_person(change):
        why = change.error or change.reason or "work is unfinished"
        text = f"{change.workflow} {change.run.id}/{change.run.number} {change.kind}: {why}"
        response = await service.post("/alerts", json=text, headers={"Idempotency-Key": delivery.effect_id})
        response.raise_for_status()


app.run()
