/**
 * regexp_like, regexp_extract, regexp_extract_all, regexp_replace and regexp_split, with the
 * patterns of java-regexp.ts.
 */

import {
  expressionAtStart,
  groupOf,
  type JavaRegexp,
  translateJavaRegexp,
} from '../../base/text/java-regexp.ts';
import { withPatternCache } from '../../base/text/pattern-cache.ts';
import { defineFunctions } from './define-functions.ts';
import { readReplacement } from './regexp-replacement.ts';

const compile = withPatternCache(translateJavaRegexp);

/** Whether the offset is between the two halves of a surrogate pair, where nothing can match. */
function splitsCharacter(text: string, at: number): boolean {
  return at > 0 && at < text.length && (text.codePointAt(at - 1) ?? 0) > 0xffff;
}

function matchesOf(regexp: JavaRegexp, text: string): readonly RegExpExecArray[] {
  return [...text.matchAll(expressionAtStart(regexp, text))].filter(
    (match) => match[0] !== '' || !splitsCharacter(text, match.index),
  );
}

function checkGroup(regexp: JavaRegexp, group: bigint): number {
  if (group < 0n) throw new Error('Group cannot be negative');
  if (group > BigInt(regexp.groupCount)) {
    throw new Error(`Pattern has ${regexp.groupCount} groups. Cannot access group ${group}`);
  }
  return Number(group);
}

function replaceAll(text: string, pattern: string, replacement: string): string {
  const regexp = compile(pattern);
  const pieces = readReplacement(replacement, regexp);
  let replaced = '';
  let start = 0;
  for (const match of matchesOf(regexp, text)) {
    replaced += text.slice(start, match.index);
    for (const piece of pieces) {
      replaced += typeof piece === 'string' ? piece : (groupOf(match, piece) ?? '');
    }
    start = match.index + match[0].length;
  }
  return replaced + text.slice(start);
}

function extractAll(text: string, pattern: string, group: bigint): readonly (string | null)[] {
  const regexp = compile(pattern);
  const number = checkGroup(regexp, group);
  return matchesOf(regexp, text).map((match) => groupOf(match, number));
}

function split(text: string, pattern: string): readonly string[] {
  const parts: string[] = [];
  let start = 0;
  for (const match of matchesOf(compile(pattern), text)) {
    parts.push(text.slice(start, match.index));
    start = match.index + match[0].length;
  }
  parts.push(text.slice(start));
  return parts;
}

export const regexpFunctions = defineFunctions({
  'fn_regexp_like(varchar, varchar) -> boolean': (text, pattern) =>
    expressionAtStart(compile(pattern), text).test(text),
  'fn_regexp_extract(varchar, varchar, bigint) -> varchar': (text, pattern, group) => {
    const regexp = compile(pattern);
    const number = checkGroup(regexp, group);
    const match = expressionAtStart(regexp, text).exec(text);
    return match && groupOf(match, number);
  },
  'fn_regexp_count(varchar, varchar) -> bigint': (text, pattern) =>
    BigInt(matchesOf(compile(pattern), text).length),
  'fn_regexp_extract_all(varchar, varchar, bigint) -> varchar[]': extractAll,
  'fn_regexp_replace(varchar, varchar, varchar) -> varchar': replaceAll,
  'fn_regexp_split(varchar, varchar) -> varchar[]': split,
  /** Returns the groups 1 to n of each match, for regexp_replace with a lambda. */
  'fn_regexp_groups(varchar, varchar) -> varchar[][]': (text, pattern) => {
    const regexp = compile(pattern);
    return matchesOf(regexp, text).map((match) =>
      Array.from({ length: regexp.groupCount }, (_, at) => groupOf(match, at + 1)),
    );
  },
});
