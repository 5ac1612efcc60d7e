/**
 * The functions that templates can call: Go's built-in ones, and those that Prometheus adds. A
 * function throws ValidationException for arguments that it cannot use.
 */
import { validation } from '../../base/errors.ts';
import { ALERT_CHARS_MAX } from '../../base/limits/alerts.ts';
import { replacementOf } from '../evaluate/label-functions.ts';
import { compilePattern } from '../matchers.ts';
import { parseDuration, parseNumber } from '../numbers.ts';
import {
  floatText,
  isList,
  isMap,
  isTrue,
  sprintf,
  textOf,
  type Value,
} from './template-values.ts';

export interface TemplateContext {
  /** Evaluates an instant query. Each sample is a map with the entries `Labels` and `Value`. */
  query(expression: string): Promise<readonly Value[]>;
  /** Called before each step, so that a long expansion can let other work run, or be ended. */
  pause(): Promise<void>;
}

type TemplateFunction = (
  args: readonly Value[],
  context: TemplateContext,
) => Value | Promise<Value>;

const BUILT_IN: Record<string, TemplateFunction> = {
  and: (args) => args.find((each) => !isTrue(each)) ?? args.at(-1),
  or: (args) => args.find(isTrue) ?? args.at(-1),
  not: ([value]) => !isTrue(value),
  eq: ([a, ...others]) => others.some((b) => compare(a, b) === 0),
  ne: ([a, b]) => compare(a, b) !== 0,
  lt: ([a, b]) => compare(a, b) < 0,
  le: ([a, b]) => compare(a, b) <= 0,
  gt: ([a, b]) => compare(a, b) > 0,
  ge: ([a, b]) => compare(a, b) >= 0,
  len: ([value]) => BigInt(lengthOf(value)),
  index: ([value, ...keys]) => keys.reduce(elementOf, value),
  slice([value, from = 0n, until]) {
    const bounds = [Number(from), until === undefined ? undefined : Number(until)] as const;
    if (isList(value)) return value.slice(...bounds);
    return Buffer.from(stringOf(value)).toString('utf8', ...bounds);
  },
  print: (args) =>
    args
      .map((each, at) => {
        const isSpaced = at > 0 && typeof each !== 'string' && typeof args[at - 1] !== 'string';
        return (isSpaced ? ' ' : '') + textOf(each);
      })
      .join(''),
  println: (args) => `${args.map(textOf).join(' ')}\n`,
  printf: ([format, ...args]) => sprintf(stringOf(format), ...args),
  urlquery: (args) => queryEscaped(args.map(textOf).join('')),
};

const OF_PROMETHEUS: Record<string, TemplateFunction> = {
  query: ([expression], context) => context.query(stringOf(expression)),
  first([samples]) {
    if (isList(samples) && samples.length > 0) return samples[0];
    throw validation('first() called on vector with no elements');
  },
  label: ([name, sample]) => labelOf(sample, name),
  value: ([sample]) => elementOf(sample, 'Value'),
  strvalue: ([sample]) => labelOf(sample, '__value__'),
  sortByLabel([name, samples]) {
    if (!isList(samples)) throw validation('sortByLabel needs the result of a query');
    return samples.toSorted((a, b) => compare(labelOf(a, name), labelOf(b, name)));
  },
  humanize: ([value]) => humanized(numberOf(value)),
  humanize1024([value]) {
    const prefixes = ['ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei', 'Zi', 'Yi'];
    return scaled(numberOf(value), prefixes, (each) => Math.abs(each) >= 1024 && each / 1024);
  },
  humanizeDuration: ([value]) => durationText(numberOf(value)),
  humanizePercentage: ([value]) => `${floatText(numberOf(value) * 100, 'g', 4)}%`,
  humanizeTimestamp: ([value]) => timeText(numberOf(value)),
  parseDuration([text]) {
    const ms = parseDuration(stringOf(text));
    if (ms === undefined) throw validation(`not a valid duration string: "${text}"`);
    return ms / 1000;
  },
  title: ([text]) =>
    stringOf(text).replace(/(?<![\p{L}\p{Nd}_])\p{L}/gu, (first) => first.toUpperCase()),
  toUpper: ([text]) => stringOf(text).toUpperCase(),
  toLower: ([text]) => stringOf(text).toLowerCase(),
  stripPort([address]) {
    const [, bracketed, plain] = /^(?:\[(.*)\]|([^:]*)):[^:]*$/s.exec(stringOf(address)) ?? [];
    return bracketed ?? plain ?? address;
  },
  stripDomain([address]) {
    const [, host = '', port = ''] = /^([^:]*)(:[^:]*)?$/s.exec(stringOf(address)) ?? [];
    return host === '' || /^\d+(\.\d+){3}$/.test(host) ? address : host.split('.')[0] + port;
  },
  match: ([pattern, text]) => patternOf(pattern).matcher(stringOf(text)).find(),
  reReplaceAll: ([pattern, replacement, text]) =>
    replacedAll(patternOf(pattern), stringOf(replacement), stringOf(text)),
  urlQueryEscape: ([text]) => queryEscaped(stringOf(text)),
  graphLink: ([expression]) => `/graph?g0.expr=${queryEscaped(stringOf(expression))}&g0.tab=0`,
  tableLink: ([expression]) => `/graph?g0.expr=${queryEscaped(stringOf(expression))}&g0.tab=1`,
  safeHtml: ([text]) => text,
  externalURL: () => '',
  pathPrefix: () => '',
};

export const FUNCTIONS: ReadonlyMap<string, TemplateFunction> = new Map(
  Object.entries({ ...BUILT_IN, ...OF_PROMETHEUS }),
);

/** A map has the empty string for a key that it lacks, as a series does for a missing label. */
export function elementOf(value: Value, key: Value): Value {
  if (isMap(value)) return value.get(stringOf(key)) ?? '';
  if (isList(value) && typeof key === 'bigint' && key >= 0 && key < value.length)
    return value[Number(key)];
  throw validation(`${textOf(value).slice(0, 100)} has no element ${textOf(key)}`);
}

function labelOf(sample: Value, name: Value): Value {
  return elementOf(elementOf(sample, 'Labels'), name);
}

function lengthOf(value: Value): number {
  if (isMap(value)) return value.size;
  return isList(value) ? value.length : Buffer.byteLength(stringOf(value));
}

/** Returns NaN for values that have no order. Unlike in Go, integers can be compared with floats. */
function compare(a: Value, b: Value): number {
  const kindOf = (value: Value) => (typeof value === 'bigint' ? 'number' : typeof value);
  if (kindOf(a) !== kindOf(b) || typeof a === 'object' || a === undefined || b === undefined)
    throw validation('incompatible types for comparison');
  return a < b ? -1 : a > b ? 1 : a >= b ? 0 : Number.NaN;
}

function stringOf(value: Value): string {
  if (typeof value === 'string') return value;
  throw validation(`expected a string, but got ${textOf(value).slice(0, 100)}`);
}

function numberOf(value: Value): number {
  if (typeof value === 'number' || typeof value === 'bigint') return Number(value);
  const number = parseNumber(stringOf(value));
  if (number === undefined) throw validation(`expected a number, but got "${value}"`);
  return number;
}

function patternOf(pattern: Value) {
  try {
    return compilePattern(stringOf(pattern));
  } catch (error) {
    throw validation((error as Error).message);
  }
}

function replacedAll(
  pattern: ReturnType<typeof patternOf>,
  replacement: string,
  text: string,
): string {
  const piecesOf = replacementOf(pattern, replacement);
  const match = pattern.matcher(text);
  let [result, end] = ['', 0];
  for (let isFirst = true; result.length <= ALERT_CHARS_MAX && match.find(); isFirst = false) {
    // Go ignores an empty match that directly follows another one.
    if (!isFirst && match.end() === end) continue;
    result += text.slice(end, match.start()) + piecesOf(match).join('');
    end = match.end();
  }
  return result + text.slice(end);
}

function queryEscaped(text: string): string {
  const hex = (character: string) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
  return encodeURIComponent(text.toWellFormed())
    .replace(/[!'()*]/g, hex)
    .replaceAll('%20', '+');
}

/** Writes four digits and a prefix. `step` converts to the next prefix, or returns false to stop. */
function scaled(
  value: number,
  prefixes: readonly string[],
  step: (value: number) => number | false,
): string {
  let [shown, prefix] = [value, ''];
  for (const next of Number.isFinite(value) && value !== 0 ? prefixes : []) {
    const converted = step(shown);
    if (converted === false) break;
    [shown, prefix] = [converted, next];
  }
  return floatText(shown, 'g', 4) + prefix;
}

function humanized(value: number): string {
  return Math.abs(value) >= 1
    ? scaled(value, [...'kMGTPEZY'], (each) => Math.abs(each) >= 1000 && each / 1000)
    : scaled(value, [...'munpfazy'], (each) => Math.abs(each) < 1 && each * 1000);
}

function durationText(seconds: number): string {
  if (!Number.isFinite(seconds)) return textOf(seconds);
  const whole = Math.floor(Math.abs(seconds));
  if (whole < 60) return `${humanized(seconds)}s`;
  const parts = [
    [Math.floor(whole / 86_400), 'd'],
    [Math.floor(whole / 3600) % 24, 'h'],
    [Math.floor(whole / 60) % 60, 'm'],
    [whole % 60, 's'],
  ] as const;
  const shown = parts.slice(parts.findIndex(([count]) => count > 0));
  return (seconds < 0 ? '-' : '') + shown.map((part) => part.join('')).join(' ');
}

function timeText(seconds: number): string {
  if (!Number.isFinite(seconds)) return textOf(seconds);
  if (Math.abs(seconds) > 2 ** 63 / 1e9) throw validation(`${seconds} is not a valid time`);
  const iso = new Date(Number(BigInt(Math.trunc(seconds * 1e9)) / 1_000_000n)).toISOString();
  return `${iso.replace('T', ' ').replace(/\.?0*Z$/, '')} +0000 UTC`;
}
