/**
 * Matches strings against patterns of SQL's LIKE: `%` stands for any string and `_` for one code
 * point. A pattern is split at `%` into segments. The first and the last are anchored, and each of
 * the others takes its leftmost match, so there is no backtracking between segments.
 *
 * Segments without `_` use the runtime's substring search. For the others, the time is at most
 * proportional to the product of both lengths.
 */
import { validation } from '../errors.ts';

export interface LikePattern {
  readonly pattern: string;
  readonly escape?: string | undefined;
}

/** The part of a pattern between two `%`. */
interface Segment {
  /** The literal strings before, between and after its `_`. There is at least one. */
  readonly literals: string[];
  codePoints: number;
}

/** Without a pattern, every string matches. Throws ValidationException for a wrong escape. */
export function likeMatcher(like: LikePattern | undefined): (text: string) => boolean {
  if (!like) return () => true;
  const segments = segmentsOf(like);
  // Half of a surrogate pair must not match the whole pair, and strings have no unpaired halves.
  if (segments.some(({ literals }) => literals.some((each) => /\p{Surrogate}/u.test(each)))) {
    return () => false;
  }
  const first = segments[0]!;
  if (segments.length === 1) return (text) => matchAt(first, text, 0) === text.length;
  const last = segments.at(-1)!;
  const middle = segments.slice(1, -1);
  return (text) => {
    let at = matchAt(first, text, 0);
    for (let i = 0; at >= 0 && i < middle.length; i++) at = search(middle[i]!, text, at);
    if (at < 0) return false;
    const start = suffixStart(text, last.codePoints);
    return start >= at && matchAt(last, text, start) >= 0;
  };
}

function segmentsOf({ pattern, escape: escapeChar }: LikePattern): readonly Segment[] {
  if (escapeChar !== undefined && [...escapeChar].length !== 1) {
    throw validation('Escape string must be a single character');
  }
  let segment: Segment = { literals: [''], codePoints: 0 };
  const segments = [segment];
  let isEscaped = false;
  for (const char of pattern) {
    if (!isEscaped && char === escapeChar) {
      isEscaped = true;
      continue;
    }
    if (isEscaped && !['%', '_', escapeChar].includes(char)) throw badEscape();
    if (isEscaped || char !== '%') {
      segment.codePoints++;
      if (!isEscaped && char === '_') segment.literals.push('');
      else segment.literals[segment.literals.length - 1] += char;
    } else if (segment.codePoints > 0 || segments.length === 1) {
      segment = { literals: [''], codePoints: 0 };
      segments.push(segment);
    }
    isEscaped = false;
  }
  if (isEscaped) throw badEscape();
  return segments;
}

/** Returns the end of the segment's match that starts at `start`, or -1. */
function matchAt({ literals }: Segment, text: string, start: number): number {
  let at = start;
  for (let i = 0; i < literals.length; i++) {
    if (i > 0) {
      if (at >= text.length) return -1;
      at = nextCodePoint(text, at);
    }
    const literal = literals[i]!;
    if (!text.startsWith(literal, at)) return -1;
    at += literal.length;
  }
  return at;
}

/** Returns the end of the segment's leftmost match at or after `from`, or -1. */
function search(segment: Segment, text: string, from: number): number {
  const prefix = segment.literals[0]!;
  for (let at = from; at + segment.codePoints <= text.length; at = nextCodePoint(text, at)) {
    at = text.indexOf(prefix, at);
    if (at < 0) break;
    const end = matchAt(segment, text, at);
    if (end >= 0) return end;
  }
  return -1;
}

/** Returns the start of the last code points of a string; negative if it has fewer. */
function suffixStart(text: string, codePoints: number): number {
  let at = text.length;
  for (let i = 0; i < codePoints && at >= 0; i++) at -= isPairAt(text, at - 2) ? 2 : 1;
  return at;
}

function nextCodePoint(text: string, at: number): number {
  return at + (isPairAt(text, at) ? 2 : 1);
}

function isPairAt(text: string, at: number): boolean {
  return (text.codePointAt(at) ?? 0) > 0xffff;
}

function badEscape(): Error {
  return validation("Escape character must be followed by '%', '_' or the escape character itself");
}
