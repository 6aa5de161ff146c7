// The steps and workflows of scenarios/errors.yaml.
import { type Step, type StepDefinition, type Workflow, workflow } from "edri";

class Declined extends Error {
  constructor(readonly missing: number) {
    super("no");
  }
}

type Traced = (name: string, options: StepDefinition, run: (input: number) => unknown) => Step<number>;

export function errorFlows(traced: Traced, slow: Step<null>, echo: Step<unknown>, add: Step<number>): Workflow[] {
  const decline = traced("decline", { throws: [Declined] }, (n) => Promise.reject(new Declined(n)));
  return [
    workflow("declared", 1, (ctx, n: number) => ctx.run(decline, n).catch((e) => e instanceof Declined && e.missing)),
    workflow("named-timeout", 1, (ctx) =>
      ctx.run(slow, null).catch((e) => {
        return e.name === "TimeoutError" ? ctx.run(echo, e.option === "timeout" && "named") : ctx.run(add, 0);
      }),
    ),
    workflow("waiting-condition", 1, (ctx) => {
      const go = ctx.receive("go");
      return ctx.until(async () => go).catch((e) => e instanceof TypeError && go);
    }),
  ];
}
