import os
from typing import Any, NoReturn

import edri
from agents import FunctionTool, Model, ModelResponse, ModelSettings, Tool, Usage
from openai import AsyncOpenAI
from openai.types.responses import ResponseOutputItem
from pydantic import TypeAdapter

app = edri.App()
openai = AsyncOpenAI(max_retries=0)  # edri retries the step
output_items = TypeAdapter(list[ResponseOutputItem])


@app.step(timeout=300, retry=edri.RetryPolicy(attempts=5))
async def call_model(request: dict[str, Any]) -> list[dict[str, Any]]:
    async with await openai.responses.create(model=os.environ["MODEL"], stream=True, **request) as events:
        async for event in events:
            if event.type == "response.output_text.delta":
                edri.attempt().output({"text": event.delta})
            elif event.type == "response.completed":
                return [item.to_dict(mode="json") for item in event.response.output]
    raise RuntimeError("the model's answer is incomplete")


def describe(tool: Tool) -> dict[str, Any]:
    if not isinstance(tool, FunctionTool):
        raise TypeError(f"{tool.name} is not a function tool")
    return {"type": "function", "name": tool.name, "description": tool.description, "parameters": tool.params_json_schema}


class DurableModel(Model):
    """A model for workflow code. Each call of this model runs a step."""

    async def get_response(self, *args: Any, **call: Any) -> ModelResponse:
        if call["handoffs"] or call["output_schema"] or call["model_settings"] != ModelSettings():
            raise NotImplementedError("add handoffs, output types and model settings to the request below")
        tools = [describe(tool) for tool in call["tools"]]
        output = await call_model({"instructions": call["system_instructions"], "input": call["input"], "tools": tools})
        return ModelResponse(output_items.validate_python(output), Usage(), response_id=None)

    def stream_response(self, *args: Any, **call: Any) -> NoReturn:
        raise NotImplementedError("use Runner.run: the step streams the tokens")
