/** Finds a substring that every match of a pattern has. Pure. */
import type { TextCondition } from '../scan-kernel.ts';

/**
 * The tokens of a regular expression that are understood: a plain character, a simple class, a
 * simple escape, a count, and an operator. Flags and all other syntax end the analysis.
 */
const TOKEN =
  /[\w /=:;,@%"'<>!~&#-]|\[\^?[^[\]\\^]+\]|\\[dDwWsSb\W]|\{[\d,]+\}|\((?:\?:|(?!\?))|[).*+?|^$]/gy;

/** Returns the longest one that is found, which may be empty. */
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

function literalsIn(pattern: string): readonly string[] {
  const tokens = pattern.match(TOKEN) ?? [];
  if (tokens.join('') !== pattern) return [];
  const literals = [''];
  let depth = 0;
  for (const [at, token] of tokens.entries()) {
    if (token === '|' && depth === 0) return [];
    depth += Number(token.startsWith('(')) - Number(token === ')');
    const isPlain =
      depth === 0 && /^[^).*+?^$]$/.test(token) && !/^[*+?{]/.test(tokens[at + 1] ?? '');
    literals.push(isPlain ? literals.pop() + token : '');
  }
  return literals;
}
