import os
from dataclasses import dataclass

import edri
import httpx

app = edri.App()


@dataclass
class Plan:
    customer: str
    month: int = 1
    period: float = 30 * 24 * 3600  # in seconds


def post(path: str, month: int) -> None:
    headers = {"Idempotency-Key": edri.attempt().effect_id}
    httpx.post(os.environ["SERVICE_URL"] + path, json=month, headers=headers).raise_for_status()


@app.step(timeout=60)
def charge(plan: Plan) -> None:
    post(f"/charges/{plan.customer}", plan.month)


@app.step(timeout=60)
def send_receipt(plan: Plan) -> None:
    post(f"/receipts/{plan.customer}", plan.month)
