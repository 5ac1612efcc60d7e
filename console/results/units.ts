/** Infers the unit of a measure from its comment or its name, and formats values with it. */
import { bytesText } from '../texts.ts';

export type Unit = string | undefined;

/** Each unit, and the words that stand for it anywhere in a name. */
const WORDS: Readonly<Record<string, string>> = {
  '%': '%|percent|pct|utili[sz]ation',
  bytes: 'bytes?',
  '°C': '°c|celsius|degc',
  '°F': '°f|fahrenheit|degf',
  ppm: 'ppm',
  ppb: 'ppb',
  hPa: 'hpa',
  kPa: 'kpa',
  kWh: 'kwh',
  kW: 'kw',
  W: 'watts?',
  V: 'volts?',
  A: 'amps|amperes?',
  Hz: 'hz|hertz',
  rpm: 'rpm',
};
/** Words that stand for a unit only at the end of a name, and not after `per`. */
const LAST_WORDS: Readonly<Record<string, string>> = {
  ms: 'ms|millis|milliseconds',
  s: 's|secs|seconds',
};
const NAMES: readonly (readonly [RegExp, string])[] = [
  ...Object.entries(WORDS).map(([unit, words]) => [RegExp(` (${words}) `), unit] as const),
  ...Object.entries(LAST_WORDS).map(
    ([unit, words]) => [RegExp(`\\S(?<! per) (${words}) $`), unit] as const,
  ),
  [/ temp(erature)? c $/, '°C'],
  [/ temp(erature)? f $/, '°F'],
  [/ humidity /, '%'],
];

/**
 * A comment takes precedence over the name. It can state any unit as `unit: m/s` or `[m/s]`, and a
 * well-known one also as `(ppm)`, as `in ppm`, or on its own.
 */
export function unitOf(name: string, comment = ''): Unit {
  const [, stated] =
    /\bunits?\s*[:=]\s*([^\s,;]*[^\s,;.)])/i.exec(comment) ?? /\[(\S{1,12})\]/.exec(comment) ?? [];
  if (stated !== undefined) return unitOfWord(stated) ?? stated;
  const mentioned = comment.matchAll(/(?:^(?=\S+$)|\(|\bin (?:degrees )?)([^\s(),;.]+)/gi);
  for (const [, word = ''] of mentioned) {
    const unit = unitOfWord(word);
    if (unit !== undefined) return unit;
  }
  const words = ` ${name
    .toLowerCase()
    .match(/[a-z0-9°]+|%/g)
    ?.join(' ')} `;
  return NAMES.find(([pattern]) => pattern.test(words))?.[1];
}

function unitOfWord(word: string): Unit {
  const all = Object.entries({ ...WORDS, ...LAST_WORDS });
  return all.find(([unit, words]) => word === unit || RegExp(`^(${words})$`, 'i').test(word))?.[0];
}

const LARGE = 1_000_000;
const plain = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 6 });
const compact = new Intl.NumberFormat('en-US', {
  notation: 'compact',
  maximumSignificantDigits: 4,
});

/** Formats a value for an axis tick or a tooltip. */
export function valueText(value: number, unit: Unit): string {
  if (unit === 'bytes' && Math.abs(value) >= 1000) return bytesText(value);
  const number =
    Math.abs(value) >= LARGE ? compact.format(value).replace('B', 'G') : plain.format(value);
  return unit === undefined ? number : `${number} ${unit === 'bytes' ? 'B' : unit}`;
}
