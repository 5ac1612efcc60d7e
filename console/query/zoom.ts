/**
 * Rewrites a statement's time range after the user zooms into its chart.
 *
 *   WHERE time > ago(1h) AND host = 'a'
 *   WHERE time BETWEEN TIMESTAMP '2026-01-31 09:30:00' AND TIMESTAMP '…' AND host = 'a'
 *
 * The first condition on `time` is replaced, and any others in the same WHERE clause are removed.
 * If there is none, one is added. In nested queries the innermost WHERE clause is rewritten,
 * because that is where the table is read.
 */
import { columnText } from '../../src/query/edit/api.ts';

interface Word {
  readonly text: string;
  readonly from: number;
  readonly until: number;
  /** The parenthesis nesting depth. A parenthesis has the depth of its contents. */
  readonly depth: number;
}

const WORD = /'(?:[^']|'')*'|"(?:[^"]|"")*"|--[^\n]*|\/\*[\s\S]*?\*\/|[\w$@:.]+|<=|>=|<>|\S/g;
/** Ranges at least this long are rounded to whole seconds for readability. */
const SECONDS_FROM_MS = 60_000;
const COMPARISON = /^(=|<|>|<=|>=|between)$/i;
/** A column with an optional qualifier. The group is its name. */
const COLUMN = /^(?:(?:[\w$]+|"[^"]+")\.)?"?([^"']+)"?$/;
const AFTER_WHERE = /^(group|order|having|limit|union|intersect|except|window|qualify|offset)$/i;

/** `time` is the name of the time column, which a view can choose. */
export function withTimeBetween(
  sql: string,
  fromMs: number,
  toMs: number,
  time = 'time',
): string | undefined {
  const unit = toMs - fromMs >= SECONDS_FROM_MS ? 1000 : 1;
  const [from, to] = [Math.floor(fromMs / unit), Math.ceil(toMs / unit)].map(
    (count) => `TIMESTAMP '${textOfTime(count * unit)}'`,
  );
  return withTimeCondition(sql, `${columnText(time)} BETWEEN ${from} AND ${to}`, time);
}

/** Replaces the statement's time condition. Returns undefined if the statement reads no table. */
export function withTimeCondition(
  sql: string,
  condition: string,
  time = 'time',
): string | undefined {
  const words = wordsOf(sql);
  const found = conditionsOnTime(words, time);
  const [first, ...others] = found;
  if (first !== undefined) {
    let changed = sql;
    for (const { from, until } of others.toReversed()) {
      changed = `${changed.slice(0, from)}true${changed.slice(until)}`;
    }
    return changed.slice(0, first.from) + condition + changed.slice(first.until);
  }
  return withCondition(sql, words, condition);
}

/** Formats a timestamp in UTC, as SQL literals require. */
function textOfTime(ms: number): string {
  return new Date(ms).toISOString().slice(0, 23).replace('T', ' ').replace('.000', '');
}

function withCondition(sql: string, words: readonly Word[], condition: string): string | undefined {
  const deepest = innermost(words, /^from$/i);
  if (deepest === undefined) return undefined;
  const { depth } = deepest;
  const rest = words.filter((word) => word.from > deepest.from);
  const end = rest.find(
    (word) => closes(word, depth) || (word.depth === depth && AFTER_WHERE.test(word.text)),
  );
  // Insert directly after the last token, because a trailing comment would swallow the condition.
  const until = words.findLast(({ from }) => from < (end?.from ?? sql.length))?.until ?? sql.length;
  const where = rest.find(
    (word) => word.from < until && word.depth === depth && /^where$/i.test(word.text),
  );
  const tail = sql.slice(until);
  if (where === undefined) return `${sql.slice(0, until)} WHERE ${condition}${tail}`;
  const old = sql.slice(where.until, until).trim();
  return `${sql.slice(0, where.until)} ${condition} AND (${old})${tail}`;
}

function innermost(words: readonly Word[], pattern: RegExp): Word | undefined {
  let found: Word | undefined;
  for (const word of words) {
    if (pattern.test(word.text) && word.depth > (found?.depth ?? -1)) found = word;
  }
  return found;
}

/** Finds conditions such as `time > ago(1h)` in the innermost WHERE clause that has any. */
function conditionsOnTime(
  words: readonly Word[],
  time: string,
): readonly { from: number; until: number }[] {
  const begins = words.flatMap((word, at) => {
    const next = words[at + 1];
    const isTime = COLUMN.exec(word.text)?.[1]?.toLowerCase() === time.toLowerCase();
    const isOne = isTime && next !== undefined && COMPARISON.test(next.text);
    return isOne && isInWhere(words, at) ? [at] : [];
  });
  const depth = Math.max(...begins.map((at) => words[at]?.depth ?? 0));
  return begins
    .filter((at) => words[at]?.depth === depth)
    .map((at) => ({ from: words[at]?.from ?? 0, until: endOfCondition(words, at) }));
}

function isInWhere(words: readonly Word[], at: number): boolean {
  const clause = words
    .slice(0, at)
    .findLast(({ text }) => /^(select|from|where|on|having|by|case)$/i.test(text));
  return clause !== undefined && /^where$/i.test(clause.text);
}

function endOfCondition(words: readonly Word[], at: number): number {
  const depth = words[at]?.depth ?? 0;
  let isBetween = /^between$/i.test(words[at + 1]?.text ?? '');
  let until = words[at]?.until ?? 0;
  for (const word of words.slice(at + 1)) {
    if (closes(word, depth) || word.text === ';') break;
    const isAnd = word.depth === depth && /^(and|or)$/i.test(word.text);
    if (isAnd && !isBetween) break;
    if (isAnd) isBetween = false;
    if (word.depth === depth && AFTER_WHERE.test(word.text)) break;
    until = word.until;
  }
  return until;
}

/** Whether the token closes the parentheses at this depth. */
function closes(word: Word, depth: number): boolean {
  return word.depth < depth || (word.depth === depth && word.text === ')');
}

function wordsOf(sql: string): readonly Word[] {
  let depth = 0;
  const words: Word[] = [];
  for (const { 0: text, index: from } of sql.matchAll(WORD)) {
    if (/^(--|\/\*)/.test(text)) continue;
    if (text === '(') depth++;
    words.push({ text, from, until: from + text.length, depth });
    if (text === ')') depth--;
  }
  return words;
}
