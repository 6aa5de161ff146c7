// Starts a run for each order, and charges it. From VERSION 1 on, a fee comes first.
import process from "node:process";
import { Client, Failure, step, work, workflow } from "edri";

const hasFee = process.env.VERSION !== "0";

async function book(piece, attempt) {
  const call = { method: "POST", headers: { "webhook-id": attempt.effectId }, body: JSON.stringify(piece) };
  const answer = await globalThis.fetch(process.env.BANK, call);
  await answer.text();
  if (!answer.ok) throw new Failure("NoAnswer", answer.statusText, { final: true });
}

const reserve = step("reserve", (piece) => piece);
const fee = step("fee", (piece, attempt) => book("fee of " + piece, attempt));
const charge = step("charge", (piece, attempt) => {
  attempt.commit({ op: "append", stream: "receipts", event: { type: "piece.booked", data: piece } });
  return book(piece, attempt);
});

const fulfil = workflow("fulfil", 1, async (ctx, piece) => {
  await ctx.run(reserve, piece);
  if (hasFee && ctx.version("fee", 0, 1) === 1) await ctx.run(fee, piece);
  await ctx.run(charge, piece);
});

const start = ({ event }) => [{ op: "start", workflow: "fulfil", id: event.data, input: event.data }];

await Promise.all([new Client().consume("billing", start), work({ workflows: [fulfil], steps: [reserve, fee, charge] })]);
