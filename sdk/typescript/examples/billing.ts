// Makes one bill for each order, and answers requests for a price.
import { Client, type Delivery, type Effect, Reject } from "edri";

function handle({ event: order }: Delivery<{ total: number }>): Effect[] {
  const { total } = order.data;
  if (total < 0) throw new Reject(`total ${total} is negative`);
  const bill = { total, tax: Math.floor(total / 5) };
  if (order.type === "price.asked") return [{ op: "respond", data: bill }];
  return [
    { op: "append", stream: "bills", event: { type: "bill.made", data: bill } },
    { op: "put", key: "status/" + order.stream, value: "billed" },
  ];
}

const client = new Client();
await client.subscribe("billing", { types: ["order.placed", "price.asked"] });
await client.consume("billing", handle, { concurrency: 4 });
