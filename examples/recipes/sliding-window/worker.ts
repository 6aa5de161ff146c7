import { step, work, workflow } from "edri";

/** The items with an id of at least `from` and below `to`. */
type Range = { from: number; to: number };

const batchSize = 100;
const windowSize = 8;
const itemsPerRun = 25_000;

const migrate = step("migrate", { timeout: "5m" }, async ({ from, to }: Range, attempt) => {
  const ids = Array.from({ length: to - from }, (_, i) => from + i); // or select the rows from your database
  const response = await fetch(`${process.env.SERVICE_URL}/items`, {
    method: "POST",
    headers: { "Idempotency-Key": attempt.effectId },
    body: JSON.stringify(ids),
    signal: attempt.signal,
  });
  if (!response.ok) throw new Error(`the service returned status ${response.status}`);
});

const backfill = workflow("backfill", 1, async (ctx, range: Range) => {
  const end = Math.min(range.to, range.from + itemsPerRun);
  let next = range.from;

  async function processBatches(): Promise<void> {
    while (next < end) {
      const from = next;
      next = Math.min(end, from + batchSize);
      await ctx.run(migrate, { from, to: next });
    }
  }

  await Promise.all(Array.from({ length: windowSize }, processBatches));
  if (end < range.to) return ctx.continueAsNew({ from: end, to: range.to });
  return end;
});

await work({ workflows: [backfill], steps: [migrate] });
