/**
 * Turns a query into the query of a materialized view, which covers all times and has no order:
 *
 *   SELECT … WHERE time > ago(1d) AND site = 'a' GROUP BY 1, 2 ORDER BY 1 LIMIT 100
 *   SELECT … WHERE site = 'a' GROUP BY 1, 2
 *
 * The server decides whether the result is a valid view.
 */
import { type Token, tokenize } from '../../src/query/parse/api.ts';
import { expandMacros, type MacroValues } from '../query/macros.ts';

/** Replaces the chart's bin width, which depends on the displayed range. */
const BIN_MS = 3_600_000;
const NOW_MS = 'to_milliseconds(now())';
const COMPARISONS: ReadonlySet<string> = new Set(['<', '<=', '=', '>=', '>']);

/** `time` is the name of the source's time column. */
export function viewQuery(text: string, values: MacroValues, time: string): string {
  // If one of these cannot be removed, the server rejects it, whereas it would accept a fixed time.
  const relative = text
    .replaceAll('$__timeFilter', 'time <= now()')
    .replaceAll(/\$__(timeFrom|timeTo|now_ms)/g, NOW_MS)
    .replaceAll(/\$__interval(_ms)?\b/g, '1h');
  const { sql } = expandMacros(relative, { ...values, intervalMs: BIN_MS });
  const all = tokenize(sql).filter(({ kind }) => kind !== 'end');
  const outer = outermost(all);
  const end = outer.find((token) => isSymbol(token, ';') || /^(ORDER|LIMIT)$/.test(token.word));
  const tokens = all.slice(0, end && all.indexOf(end));
  const textOf = (part: readonly Token[]) => sql.slice(part[0]?.from, part.at(-1)?.until);
  const [where = -1, group = -1] = ['WHERE', 'GROUP'].map((word) =>
    tokens.findIndex((token) => token.word === word && outer.includes(token)),
  );
  if (where < 0 || group < where) return textOf(tokens);
  const kept = conjuncts(tokens.slice(where + 1, group)).filter((one) => !isTimeRange(one, time));
  return [
    textOf(tokens.slice(0, where)),
    ...(kept.length === 0 ? [] : [`WHERE ${kept.map(textOf).join('\n  AND ')}`]),
    textOf(tokens.slice(group)),
  ].join('\n');
}

/** Returns the tokens that are outside all brackets and CASE expressions. */
function outermost(tokens: readonly Token[]): readonly Token[] {
  let depth = 0;
  return tokens.filter((token) => {
    const closes = isSymbol(token, ')') || isSymbol(token, ']') || token.word === 'END';
    if (isSymbol(token, '(') || isSymbol(token, '[') || token.word === 'CASE') depth++;
    if (closes) depth--;
    return depth === 0 && !closes;
  });
}

/** Splits a condition into the operands of its AND. */
function conjuncts(tokens: readonly Token[]): readonly (readonly Token[])[] {
  const outer = new Set(outermost(tokens));
  if ([...outer].some(({ word }) => word === 'OR')) return [tokens];
  const parts: Token[][] = [[]];
  let isInBetween = false;
  for (const token of tokens) {
    const word = outer.has(token) ? token.word : '';
    if (word === 'AND' && !isInBetween) parts.push([]);
    else parts.at(-1)?.push(token);
    if (word === 'AND' || word === 'BETWEEN') isInBetween = word === 'BETWEEN';
  }
  return parts;
}

function isTimeRange(condition: readonly Token[], time: string): boolean {
  const outer = outermost(condition);
  if (outer.some(({ word }) => word === 'OR')) return false;
  const operator = outer.find(
    ({ kind, text, word }) => word === 'BETWEEN' || (kind === 'symbol' && COMPARISONS.has(text)),
  );
  if (operator === undefined) return false;
  const at = condition.indexOf(operator);
  return [condition.slice(0, at), condition.slice(at + 1)].some((side) => {
    const [name, ...others] = side[1] && isSymbol(side[1], '.') ? side.slice(2) : side;
    const isName = name?.kind === 'word' || name?.kind === 'quoted';
    return isName && others.length === 0 && name.text.toLowerCase() === time.toLowerCase();
  });
}

function isSymbol({ kind, text }: Token, symbol: string): boolean {
  return kind === 'symbol' && text === symbol;
}
