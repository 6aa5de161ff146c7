// The workflows of scenarios/races.yaml.
import { Failure, type Step, type Workflow, workflow } from "edri";

export function raceFlows(record: Step<unknown>): Workflow[] {
  return [
    workflow("lost-race", 1, async (ctx) => {
      for (;;) {
        const input = await Promise.race([ctx.receive("go"), ctx.sleep("1h")]);
        if (input) return input;
      }
    }),
    workflow("signal-race", 1, async (ctx) => [await Promise.race([ctx.receive("item"), ctx.receive("item")]), await ctx.receive("item")]),
    workflow("seats", 1, async (ctx) => {
      const seats: string[] = [];
      for (const seat of "ab") {
        seats[0] = seat;
        ctx.compensate(record, seats);
      }
      throw new Failure("rejected", "no");
    }),
  ];
}
