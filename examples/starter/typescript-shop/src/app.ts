// Fulfils orders with a workflow, and makes their invoices with an event handler.
import { eventType, handler, step, workflow } from "edri";

export type Order = { id: string; total: number };

const OrderCharged = eventType<Order>("order.charged");
const OrderRefunded = eventType<Order>("order.refunded");
const OrderShipped = eventType<{ order: string; total: number }>("order.shipped");
const InvoiceMade = eventType<{ order: string; total: number }>("invoice.made");

// A step may run again after a crash, but the events that it commits are stored exactly once.
const charge = step("charge", { timeout: "10s", retry: { attempts: 5 } }, (order: Order, attempt) => {
  // Call your bank here, with attempt.effectId as the idempotency key.
  attempt.commit({ op: "append", stream: `order/${order.id}`, event: OrderCharged(order) });
});

const refund = step("refund", (order: Order, attempt) => {
  // The charge may have had no effect. Look for it at your bank here, and return if there is none.
  attempt.commit({ op: "append", stream: `order/${order.id}`, event: OrderRefunded(order) });
});

const ship = step("ship", ({ id, total }: Order, attempt) => {
  attempt.commit({ op: "append", stream: `order/${id}`, event: OrderShipped({ order: id, total }) });
});

// A workflow continues where it left off after a crash. Its side effects belong in steps.
export const fulfil = workflow("fulfil", 1, async (ctx, order: Order) => {
  ctx.compensate(refund, order); // if the run fails or is canceled, even during the charge
  await ctx.run(charge, order);
  const approver = await ctx.receive<string>("approved", { timeout: "48h" });
  await ctx.run(ship, order);
  return `shipped, approved by ${approver}`;
});

// A handler's effects are committed together with the acknowledgement of its event.
const invoices = handler("invoices").on(OrderShipped, ({ order, total }) => [
  { op: "append", stream: "invoices", event: InvoiceMade({ order, total }) },
]);

export const app = { workflows: [fulfil], steps: [charge, refund, ship], handlers: [invoices] };
