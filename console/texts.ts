/** Formats numbers for display. */
const BYTE_UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];

export function countText(count: number): string {
  return Math.round(count).toLocaleString('en-US');
}

export function bytesText(bytes: number): string {
  const power = Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  const value = bytes / 1000 ** power;
  return `${power === 0 ? value : value.toPrecision(3)} ${BYTE_UNITS[power]}`;
}

export function msText(ms: number): string {
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  if (ms < 10_000) return `${Math.round(ms)} ms`;
  return `${(ms / 1000).toFixed(1)} s`;
}

export function rowsText(count: number): string {
  return `${countText(count)} ${count === 1 ? 'row' : 'rows'}`;
}

/** Significant digits shown for a double. Floating-point rounding noise lies beyond them. */
const DIGITS_MAX = 12;

/** Shortens a double such as `45.510000000000005` to `45.51`. */
export function doubleText(text: string): string {
  if (text.length <= DIGITS_MAX) return text;
  const short = Number(Number(text).toPrecision(DIGITS_MAX));
  return Number.isFinite(short) ? String(short) : text;
}
