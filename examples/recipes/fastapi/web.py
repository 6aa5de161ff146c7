import os
from dataclasses import dataclass

import edri
import httpx
from fastapi import FastAPI, HTTPException

app = edri.App()
api = FastAPI(lifespan=app.lifespan)
service = httpx.AsyncClient(base_url=os.environ["SERVICE_URL"])


@dataclass
class Signup:
    email: str


@app.step(timeout=30)
async def post(path: str, email: str) -> None:
    response = await service.post(path, json=email, headers={"Idempotency-Key": edri.attempt().effect_id})
    response.raise_for_status()


@app.workflow()
async def onboard(signup: Signup) -> None:
    await post("/accounts", signup.email)
    await post("/mails", signup.email)


@api.put("/signups/{id}", status_code=202)
async def start(id: str, signup: Signup) -> str:
    try:
        await app.client.start(onboard, signup, id=f"signup-{id}", reuse="never")
    except edri.Error as error:
        if error.code != "exists":  # a repeated request finds that its run exists
            raise
    return "accepted"


@api.get("/signups/{id}")
async def status(id: str) -> str:
    run = await app.client.describe(f"signup-{id}")
    if run is None:
        raise HTTPException(404)
    return run.status
