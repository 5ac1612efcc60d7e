/**
 * Analyzes LIKE patterns and regular expressions for parts that every matching string must contain,
 * such as `timeout` in `%timeout%`. page-sweep.ts and text-test.ts search for such a part first,
 * because that rejects most strings more cheaply than the whole pattern. The analysis is
 * conservative: for syntax that it does not understand, it finds nothing. Pure.
 */
import type { TextCondition } from '../../../operators/api.ts';

/**
 * The tokens of a regular expression that are understood: a plain character, a simple class, a
 * simple escape, a count, and an operator. Flags and all other syntax end the analysis.
 */
const TOKEN =
  /[\w /=:;,@%"'<>!~&#-]|\[\^?[^[\]\\^]+\]|\\[dDwWsSb\W]|\{[\d,]+\}|\((?:\?:|(?!\?))|[).*+?|^$]/gy;

const QUANTIFIER = /^[*+?{]/;

/** Returns the longest required substring that is found, which may be empty. */
export function requiredLiteral(condition: TextCondition): string {
  const literals =
    condition.kind === 'like' && condition.escape === undefined
      ? condition.pattern.split(/[%_]/)
      : condition.kind === 'regexp'
        ? literalsIn(condition.pattern)
        : [];
  const longest = literals.reduce((best, each) => (each.length > best.length ? each : best), '');
  return longest.isWellFormed() ? longest : '';
}

/**
 * Returns the part of a regular expression after its last top-level `.*`, such as `b` for `a.*b`.
 * Testing that part first avoids quadratic time: in a string without `b`, a backtracking engine
 * would search for it again after every `a`.
 */
export function requiredTail(pattern: string): string | undefined {
  const tokens = tokensOf(pattern);
  const at = tokens.findLastIndex(
    ({ text, isOutermost, next }) => isOutermost && text === '.' && next === '*',
  );
  const tail = tokens
    .slice(at + 2)
    .map(({ text }) => text)
    .join('');
  return at < 0 || tail === '' || QUANTIFIER.test(tail) ? undefined : tail;
}

/** Returns the runs of plain characters that are outside all groups and have no quantifier. */
function literalsIn(pattern: string): readonly string[] {
  const literals = [''];
  for (const { text, isOutermost, next } of tokensOf(pattern)) {
    const isPlain = isOutermost && /^[^).*+?^$]$/.test(text) && !QUANTIFIER.test(next);
    literals.push(isPlain ? literals.pop() + text : '');
  }
  return literals;
}

/**
 * Splits a regular expression into tokens. `isOutermost` marks those outside all groups. Returns
 * none if some syntax is not understood, or if a top-level `|` makes every part optional.
 */
function tokensOf(pattern: string) {
  const texts = pattern.match(TOKEN) ?? [];
  let depth = 0;
  const tokens = texts.map((text, at) => {
    depth += Number(text.startsWith('(')) - Number(text === ')');
    return { text, isOutermost: depth === 0, next: texts[at + 1] ?? '' };
  });
  const hasChoice = tokens.some(({ text, isOutermost }) => isOutermost && text === '|');
  return hasChoice || texts.join('') !== pattern ? [] : tokens;
}
