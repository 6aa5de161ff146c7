/** Milliseconds, or a number with a unit, such as "1.5s" or "48h". */
export type Duration = number | `${number}${"ms" | "s" | "m" | "h" | "d"}`;

const units: Record<string, number> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

export function milliseconds(duration: Duration): number;
export function milliseconds(duration: Duration | undefined): number | undefined;
export function milliseconds(duration: Duration | undefined): number | undefined {
  if (duration === undefined) return undefined;
  const [, count, unit] = /^(.+?)(ms|s|m|h|d)$/.exec(String(duration)) ?? [];
  const ms = typeof duration === "number" ? duration : Number(count) * units[unit];
  if (!Number.isFinite(ms))
    throw new TypeError(`${duration} is no duration: use milliseconds, or ms, s, m, h or d as in "10s"`);
  return ms;
}
