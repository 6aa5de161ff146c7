// The steps and workflows of scenarios/values.yaml.
import { isDeepStrictEqual } from "node:util";
import { type Attempt, Failure, type Step, type StepOptions, type Workflow, workflow } from "edri";

class Money {
  readonly #cents = 70;
  get cents() {
    return this.#cents;
  }
}

type Traced = <In, Out>(name: string, options: StepOptions, run: (input: In, attempt: Attempt) => Out) => Step<In, Out>;
type Write = (value: unknown, attempt: Attempt) => unknown;

export function valueFlows(traced: Traced, write: Write, record: Step<unknown>): Workflow[] {
  const sent = { note: "", id: 2n ** 53n + 1n };
  const relay = traced("relay", {}, (value: typeof sent) => value);
  const dated = traced("dated", {}, () => ({ at: new Date("2030-01-02") }));
  const lossy = traced("lossy", {}, (_: Money[], attempt) => {
    write("paid", attempt);
    return [new Money()];
  });
  return [
    workflow("typed", 1, async (ctx) => isDeepStrictEqual(await ctx.run(relay, sent), sent)),
    workflow("untyped", 1, async (ctx) => (await ctx.run(dated, null)).at.slice(0, 10)),
    workflow("lossy-result", 1, async (ctx) => {
      await ctx.run(lossy, []);
      ctx.compensate(record, "undo");
      throw new Failure("rejected", "no");
    }),
    workflow("lossy-input", 1, (ctx) => ctx.run(lossy, [new Money()])),
  ];
}
