// Finds a mistake in cron expressions that the cluster accepts.

/** The number of values of each field, from the seconds to the day of the week. */
const fieldSizes = [60, 60, 24, 31, 12, 7];

/** Reports whether a step is greater than its field, as a step of 90 minutes is. */
export function hasTooLargeStep(expression: string): boolean {
  const fields = expression.trim().split(/\s+/);
  if (fields.length !== 5 && fields.length !== 6) return false;
  const sizes = fieldSizes.slice(-fields.length);
  return fields.some((field, i) => field.split(",").some((item) => Number(item.split("/")[1]) > sizes[i]));
}
