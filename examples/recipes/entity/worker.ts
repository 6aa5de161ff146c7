import { work, workflow } from "edri";

type Booking = { seat: string; customer: string };

const concert = workflow("concert", 1, async (ctx, saved: Record<string, string>) => {
  const seats = new Map(Object.entries(saved));
  let updates = 0;

  ctx.onQuery("seats", () => Object.fromEntries(seats));
  ctx.onUpdate("book", ({ seat, customer }: Booking) => {
    updates++;
    if (!seats.has(seat)) seats.set(seat, customer);
    return seats.get(seat) === customer;
  });

  await ctx.until(() => updates >= 100);
  await ctx.drainUpdates();
  return ctx.continueAsNew(Object.fromEntries(seats));
});

await work({ workflows: [concert] });
