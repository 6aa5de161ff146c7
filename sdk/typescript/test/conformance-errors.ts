// The steps and workflows of scenarios/errors.yaml.
import { type Attempt, Reject, Retry, type Step, type StepDefinition, type Workflow, workflow } from "edri";

class Declined extends Error {
  constructor(readonly missing: number) {
    super("no");
  }
}

type Traced = <In>(name: string, options: StepDefinition, run: (input: In, attempt: Attempt) => unknown) => Step<In>;

const hour = 3_600_000;

export function errorFlows(traced: Traced, slow: Step<null>, echo: Step<unknown>, add: Step<number>): Workflow[] {
  const decline = traced("decline", { throws: [Declined] }, (n: number) => Promise.reject(new Declined(n)));
  const verdict = traced("verdict", { retry: { attempts: 3, initial: "1m" } }, (how: string) => {
    throw how === "reject" ? new Reject("no") : new Retry("no", 24 * hour);
  });
  const remind = traced("remind", {}, ({ value, at }: { value: number; at: number }, attempt) => {
    const [id] = attempt.effectId.split("/");
    const event = { type: "conform.recorded", data: value, id };
    attempt.commit(value ? { op: "appendLater", stream: "ledger/" + id, event, at: new Date(at) } : { op: "cancelLater", id });
  });
  const nest = traced("nest", { retry: { attempts: 1 } }, (levels: number) => JSON.parse("[".repeat(levels) + "]".repeat(levels)));
  return [
    workflow("verdicts", 1, (ctx, how: string) => {
      const began = Date.now();
      return ctx.run(verdict, how).catch(() => Date.now() - began >= 24 * hour);
    }),
    workflow("reminders", 1, async (ctx, numbers: number[]) => {
      for (const n of numbers) await (n < 0 ? ctx.sleep(-n * hour) : ctx.run(remind, { value: n, at: Date.now() + n * hour }));
    }),
    workflow("nested", 1, (ctx, levels: number) => ctx.run(nest, levels)),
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
