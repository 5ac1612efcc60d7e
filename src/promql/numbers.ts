/** Reads and writes numbers as Prometheus does. */

/** Returns the shortest digits that identify the number, without an exponent. */
export function plainNumber(value: number): string {
  const text = sampleText(value);
  const [, sign, first, rest = '', exponent] = /^(-?)(\d)(?:\.(\d+))?e(.+)$/.exec(text) ?? [];
  if (exponent === undefined) return text;
  const shift = Number(exponent);
  if (shift > 0) return `${sign}${first}${rest.padEnd(shift, '0')}`;
  return `${sign}0.${'0'.repeat(-shift - 1)}${first}${rest}`;
}

/** Formats a value for the HTTP API. */
export function sampleText(value: number): string {
  const size = Math.abs(value);
  if (size === Infinity) return value > 0 ? '+Inf' : '-Inf';
  if (size === 0) return 1 / value < 0 ? '-0' : '0';
  return size < 1e-6 ? `${value}`.replace(/e-(\d)$/, 'e-0$1') : `${value}`;
}

/** Returns undefined unless the text is a decimal number, an infinity or NaN. */
export function parseNumber(text: string): number | undefined {
  if (/^[-+]?(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?$/i.test(text)) return Number(text);
  if (/^[-+]?inf(inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  return /^nan$/i.test(text) ? Number.NaN : undefined;
}

const DURATION = /^(?:(\d+)y)?(?:(\d+)w)?(?:(\d+)d)?(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?(?:(\d+)ms)?$/;
const DAY_MS = 86_400_000;
const UNIT_MS = [365 * DAY_MS, 7 * DAY_MS, DAY_MS, 3_600_000, 60_000, 1000, 1];

/** Returns the milliseconds of a duration such as `1h30m`, or undefined. */
export function parseDuration(text: string): number | undefined {
  const counts = text === '' ? undefined : DURATION.exec(text)?.slice(1);
  return counts?.reduce((sum, count, at) => sum + Number(count ?? 0) * UNIT_MS[at]!, 0);
}
