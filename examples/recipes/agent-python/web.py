import json
from collections.abc import AsyncIterator
from typing import Annotated

import edri
from fastapi import Body, FastAPI, Header
from fastapi.responses import FileResponse, StreamingResponse

api = FastAPI()
client = edri.AsyncClient()


@api.get("/")
async def page() -> FileResponse:
    return FileResponse("../chat.html")


@api.put("/chats/{chat}")
async def ask(chat: str, question: Annotated[str, Body()]) -> None:
    await client.start("support", question, id=f"chat-{chat}", conflict="use", reuse="never")


@api.put("/chats/{chat}/decisions/{id}")
async def decide(chat: str, id: str, approved: Annotated[bool, Body()]) -> None:
    await client.signal(f"chat-{chat}", f"decision-{id}", approved)


@api.get("/chats/{chat}")
async def follow(chat: str, last_event_id: Annotated[str, Header()] = "") -> StreamingResponse:
    return StreamingResponse(events(f"chat-{chat}", last_event_id), media_type="text/event-stream")


async def events(id: str, after: str) -> AsyncIterator[str]:
    try:
        async for part in client.output(id, after=after):
            data = json.dumps({"call": part.call, "items": part.items, "replaces": part.replaces})
            yield f"id: {part.position}\ndata: {data}\n\n"
        run = await client.describe(id)
    except edri.Error as error:
        if error.code not in ("not_found", "compacted"):
            raise
        run = None
    yield f"event: end\ndata: {run.status if run else 'not found'}\n\n"
