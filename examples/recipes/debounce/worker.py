import os

import edri
import httpx
from edri import flow

app = edri.App()
service = httpx.Client(base_url=os.environ["SERVICE_URL"])


@app.step(timeout=30)
def post(path: str, edits: list[str]) -> None:
    service.post(path, json=edits, headers={"Idempotency-Key": edri.attempt().effect_id}).raise_for_status()


@app.workflow()
async def publish(document: str) -> list[str]:
    edits = await flow.receive_batch("edit", str, max=100, quiet=2, within=30)
    await post(f"/audit/{document}", edits)  # a batch uses every edit
    await post(f"/index/{document}", edits[-1:])  # a debounce uses only the last edit
    return edits


if __name__ == "__main__":
    app.run()
