import os

import edri
import httpx
from agents import Agent, MaxTurnsExceeded, ModelBehaviorError, Runner, function_tool, set_tracing_disabled
from edri import flow
from model import DurableModel, app

set_tracing_disabled(True)  # each replay would send the traces again


@app.step()
def find_order(order: str) -> str:
    return f"Order {order} cost 70 euros."  # query your database here


@app.step(timeout=30)
def pay_back(order: str) -> str:
    headers = {"Idempotency-Key": edri.attempt().effect_id}
    httpx.post(os.environ["SERVICE_URL"] + "/refunds", json=order, headers=headers).raise_for_status()
    return "refunded"


@app.step()
def show(item: dict[str, str]) -> None:
    edri.attempt().output(item)


async def approved(text: str) -> bool:
    id = flow.new_id()
    await show({"text": text, "asks": id})
    try:
        yes = await flow.receive(f"decision-{id}", bool, timeout=24 * 3600)
    except TimeoutError:
        yes = False
    await show({"text": "Approved." if yes else "Declined.", "decides": id})
    return yes


@function_tool
async def look_up(order: str) -> str:
    """Looks up an order."""
    return await find_order(order)


@function_tool
async def refund(order: str) -> str:
    """Refunds an order, if a person approves."""
    return await pay_back(order) if await approved(f"Refund order {order}?") else "declined"


@app.workflow()
async def support(question: str) -> str:
    agent = Agent[None]("support", model=DurableModel(), tools=[look_up, refund])
    try:
        result = await Runner.run(agent, question)
    except (MaxTurnsExceeded, ModelBehaviorError) as error:
        raise edri.Failure("agent_failed", str(error)) from error  # other exceptions pause the run
    return str(result.final_output)


app.run()
