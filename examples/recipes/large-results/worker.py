import hashlib
import os
from dataclasses import dataclass

import boto3
import edri
import httpx

app = edri.App()
s3 = boto3.client("s3")


@dataclass
class Reference:
    bucket: str
    key: str


def store(data: bytes) -> Reference:
    key = f"results/{edri.attempt().effect_id}/{hashlib.sha256(data).hexdigest()}"
    s3.put_object(Bucket=os.environ["BUCKET"], Key=key, Body=data)
    return Reference(os.environ["BUCKET"], key)


def load(reference: Reference) -> bytes:
    return bytes(s3.get_object(Bucket=reference.bucket, Key=reference.key)["Body"].read())


@app.step()
def render(rows: int) -> Reference:
    return store("".join(f"{n},{n * n}\n" for n in range(rows)).encode())


@app.step(timeout=300)
def deliver(reference: Reference) -> None:
    headers = {"Idempotency-Key": edri.attempt().effect_id}
    httpx.post(os.environ["SERVICE_URL"] + "/reports", content=load(reference), headers=headers).raise_for_status()


@app.workflow()
async def report(rows: int) -> Reference:
    reference = await render(rows)
    await deliver(reference)
    return reference


app.run()
