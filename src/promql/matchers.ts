/** Label matchers. Their regular expressions have RE2's syntax, and match in linear time. */

import { RE2JS } from 're2js';
import { PROMQL_PATTERN_SIZE_MAX } from '../base/limits/promql.ts';
import { type Labels, labelValue } from './labels.ts';

/** The order is that of their numbers in remote read. */
export const MATCHES = ['=', '!=', '=~', '!~'] as const;

export interface Matcher {
  readonly name: string;
  readonly match: (typeof MATCHES)[number];
  readonly value: string;
}

/** Characters that match themselves, including escaped punctuation. */
const LITERAL = /^(?:[^\\.+*?()|[\]{}^$]|\\[!-/:-@[-`{-~])*/u;
/** RE2 refuses counts whose product is greater. */
const REPEATS_MAX = 1000;

export function isPattern({ match }: Matcher): boolean {
  return match.endsWith('~');
}

/** Returns an upper bound on the size of the compiled pattern, without compiling it. */
export function patternSize(pattern: string): number {
  if (alternativesOf(pattern) !== undefined) return 1;
  let repeats = 1;
  for (const [, least, most] of pattern.matchAll(/\{(\d+)(?:,(\d*))?\}/g))
    repeats *= Math.max(1, Number(most || least));
  return pattern.length * Math.min(repeats, REPEATS_MAX);
}

/** Throws if the pattern is invalid. */
export function compilePattern(pattern: string): RE2JS {
  if (patternSize(pattern) > PROMQL_PATTERN_SIZE_MAX)
    throw new Error('error parsing regexp: expression too large');
  return RE2JS.compile(pattern, RE2JS.DOTALL);
}

/** Returns the test of a label's value. Throws if the pattern is invalid. */
export function valueTest(matcher: Matcher): (value: string) => boolean {
  const { match, value: operand } = matcher;
  const test = isPattern(matcher) ? patternTest(operand) : (value: string) => value === operand;
  return match.startsWith('!') ? (value) => !test(value) : test;
}

export function labelsTest(matchers: readonly Matcher[]): (labels: Labels) => boolean {
  const tests = matchers.map((matcher) => ({ name: matcher.name, test: valueTest(matcher) }));
  return (labels) => tests.every(({ name, test }) => test(labelValue(labels, name)));
}

/** The most common pattern of dashboards, such as `node-1.*`. Compiling it takes a millisecond. */
const PREFIX_ONLY = /^([\w:/-]+)\.\*$/;

function patternTest(pattern: string): (value: string) => boolean {
  if (pattern === '.*') return () => true;
  if (pattern === '.+') return (value) => value !== '';
  const listed = alternativesOf(pattern);
  const results = new Map(listed?.map((value) => [value, true]));
  if (listed !== undefined) return (value) => results.has(value);
  const [, start] = PREFIX_ONLY.exec(pattern) ?? [];
  if (start !== undefined) return (value) => value.startsWith(start);
  const compiled = compilePattern(pattern);
  const prefix = requiredPrefix(pattern);
  return (value) => {
    if (!value.startsWith(prefix)) return false;
    if (!results.has(value)) results.set(value, compiled.matches(value));
    return results.get(value)!;
  };
}

/** Returns all values that the matcher accepts, if it lists them. */
export function acceptedValues({ match, value }: Matcher): readonly string[] | undefined {
  if (match === '=') return [value];
  return match === '=~' ? alternativesOf(value) : undefined;
}

/** Recognizes `a|b` and `(a|b)`, which is how dashboards pass the values of a variable. */
function alternativesOf(pattern: string): readonly string[] | undefined {
  const parts = pattern.replace(/^\((.*)\)$/s, '$1').split('|');
  return parts.every((part) => LITERAL.exec(part)![0] === part) ? parts.map(unescaped) : undefined;
}

/** Returns a text with which every match begins. */
export function requiredPrefix(pattern: string): string {
  if (pattern.includes('|')) return '';
  // A quantifier may apply to the last character.
  const [literal] = LITERAL.exec(pattern)!;
  const characters = [...unescaped(literal)];
  return (pattern[literal.length] === '.' ? characters : characters.slice(0, -1)).join('');
}

function unescaped(literal: string): string {
  return literal.replace(/\\(.)/g, '$1');
}
