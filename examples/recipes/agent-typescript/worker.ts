import { generateText, isStepCount, tool } from "ai";
import { type Context, step, TimeoutError, work, workflow } from "edri";
import { z } from "zod";
import { callModel, durableModel } from "./model.ts";

const findOrder = step("findOrder", (order: string) => `Order ${order} cost 70 euros.`); // query your database here

const payBack = step("payBack", { timeout: "30s" }, async (order: string, attempt) => {
  const response = await fetch(`${process.env.SERVICE_URL}/refunds`, {
    method: "POST",
    headers: { "Idempotency-Key": attempt.effectId },
    body: JSON.stringify(order),
    signal: attempt.signal,
  });
  if (!response.ok) throw new Error(`the bank returned status ${response.status}`);
  return "refunded";
});

const show = step("show", (item: Record<string, string>, attempt) => attempt.output(item));

async function approved(ctx: Context, text: string): Promise<boolean> {
  const id = ctx.newId();
  await ctx.run(show, { text, asks: id });
  let yes = false;
  try {
    yes = (await ctx.receive(`decision-${id}`, { timeout: "24h" })) === true;
  } catch (error) {
    if (!(error instanceof TimeoutError)) throw error;
  }
  await ctx.run(show, { text: yes ? "Approved." : "Declined.", decides: id });
  return yes;
}

const support = workflow("support", 1, async (ctx, question: string) => {
  const inputSchema = z.object({ order: z.string() });
  const { text } = await generateText({
    model: durableModel(ctx),
    prompt: question,
    maxRetries: 0, // edri retries the step
    stopWhen: isStepCount(10),
    tools: {
      look_up: tool({ description: "Looks up an order.", inputSchema, execute: ({ order }) => ctx.run(findOrder, order) }),
      refund: tool({
        description: "Refunds an order, if a person approves.",
        inputSchema,
        execute: async ({ order }) => ((await approved(ctx, `Refund order ${order}?`)) ? ctx.run(payBack, order) : "declined"),
      }),
    },
  });
  return text;
});

await work({ workflows: [support], steps: [callModel, findOrder, payBack, show] });
