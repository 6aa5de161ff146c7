import { step, workflow } from "edri";

const post = step("post", { timeout: "30s" }, async (call: { path: string; email: string }, attempt) => {
  const response = await fetch(process.env.SERVICE_URL + call.path, {
    method: "POST",
    headers: { "Idempotency-Key": attempt.effectId },
    body: JSON.stringify(call.email),
    signal: attempt.signal,
  });
  if (!response.ok) throw new Error(`${call.path} returned status ${response.status}`);
});

export const onboard = workflow("onboard", 1, async (ctx, email: string) => {
  await ctx.run(post, { path: "/accounts", email });
  await ctx.run(post, { path: "/mails", email });
});

export const jobs = { workflows: [onboard], steps: [post] };
