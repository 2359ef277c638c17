/** Converts a time series to an SVG line. */

/** One value per time step, oldest first. `null` marks missing data. */
export type Values = readonly (number | null)[];

export const WIDTH = 200;
export const HEIGHT = 60;

/** Returns the highest value, or `null` if there is no data. */
export function maxValue(values: Values): number | null {
  const known = values.filter((value) => value !== null);
  return known.length ? Math.max(...known) : null;
}

/** Returns an SVG path scaled to `WIDTH` by `HEIGHT`, with gaps for missing data. */
export function svgPath(values: Values): string {
  const yMax = maxValue(values) || 1;
  const width = WIDTH / Math.max(values.length - 1, 1);
  return values
    .map((value, index) => {
      if (value === null) return "";
      const point = `${round(index * width)} ${round(HEIGHT * (1 - value / yMax))}`;
      // The zero-length segment `h0` draws an isolated value as a dot.
      return (values[index - 1] ?? null) === null ? `M${point}h0` : `L${point}`;
    })
    .join("");
}

const round = (value: number) => Math.round(value * 10) / 10;
