import { createOpenAICompatible } from "@ai-sdk/openai-compatible";
import type { LanguageModelV4, LanguageModelV4CallOptions, LanguageModelV4GenerateResult } from "@ai-sdk/provider";
import { type Context, step } from "edri";

const { OPENAI_BASE_URL = "", OPENAI_API_KEY, MODEL = "" } = process.env;
const model = createOpenAICompatible({ name: "model", baseURL: OPENAI_BASE_URL, apiKey: OPENAI_API_KEY })(MODEL);

type Request = LanguageModelV4CallOptions;
type Answer = LanguageModelV4GenerateResult;

export const callModel = step("callModel", { timeout: "5m", retry: { attempts: 5 } }, async (request: unknown, attempt) => {
  const { stream } = await model.doStream({ ...(request as Request), abortSignal: attempt.signal });
  const content: Answer["content"] = [];
  let text = "";
  for await (const part of stream) {
    if (part.type === "error") throw part.error;
    if (part.type === "tool-call") content.push(part);
    if (part.type === "text-delta") {
      attempt.output({ text: part.delta });
      text += part.delta;
    }
    // A stream that was cut off has no finish reason from the provider.
    if (part.type === "finish" && part.finishReason.raw) {
      if (text) content.unshift({ type: "text", text });
      return { content, finishReason: part.finishReason, usage: part.usage, warnings: [] } as unknown;
    }
  }
  throw new Error("the model's answer is incomplete");
});

/** Returns a model for workflow code. Each call of this model runs a step. */
export function durableModel(ctx: Context): LanguageModelV4 {
  return {
    specificationVersion: "v4",
    provider: "edri",
    modelId: "durable",
    supportedUrls: {},
    // The headers name the library's version, which may differ in a replay.
    doGenerate: (request) => ctx.run(callModel, { ...request, headers: undefined, abortSignal: undefined }) as Promise<Answer>,
    doStream: () => Promise.reject(new Error("use generateText: the step streams the tokens")),
  };
}
