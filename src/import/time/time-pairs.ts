/**
 * Relates the columns of a file that has several times in a row, usually a start and an end:
 *
 *   From (date)   From (time)   Until (date)   Until (time)
 */
import type { SourceColumn } from '../infer/column-profile.ts';

const START = /^(?:from|start(?:ed|s)?|begin|beginn|von|ab|anfang|d[ée]but|desde|inicio|van|fra)$/;
const END = /^(?:to|until|till?|end(?:ed|s|e)?|stop|finish(?:ed)?|bis|fin|hasta|tot|eind)$/;
/** Words that say what a column holds rather than which event it belongs to. */
const KIND =
  /date|datum|day|time ?zone|zeitzone|time|stamp|uhrzeit|zeit|heure|hour|fecha|hora|\b(?:tz|utc|offset)\b/g;

function wordsOf(name: string): readonly string[] {
  const spaced = name.replace(/(\p{Ll})(\p{Lu})/gu, '$1 $2').replaceAll('_', ' ');
  const words = spaced.toLowerCase().replace(KIND, ' ');
  return words.match(/[\p{L}\d]+/gu) ?? [];
}

/** Returns which end of an interval a column's name refers to, if any. */
export function sideOf(name: string): 'start' | 'end' | undefined {
  const words = wordsOf(name);
  const isStart = words.some((word) => START.test(word));
  if (isStart === words.some((word) => END.test(word))) return undefined;
  return isStart ? 'start' : 'end';
}

/** Whether two names differ only in words such as `date` and `time`. */
export function isSameEvent(one: string, other: string): boolean {
  return wordsOf(one).join() === wordsOf(other).join();
}

/** Returns the start among columns that are one start and its ends. */
export function startAmong(columns: readonly SourceColumn[]): SourceColumn | undefined {
  const others = columns.filter(({ name }) => sideOf(name) !== 'end');
  const start = only(others);
  return start !== undefined && sideOf(start.name) === 'start' ? start : undefined;
}

/** Returns the time-of-day column that belongs to a date column, or the other way round. */
export function partnerOf(
  { name }: SourceColumn,
  candidates: readonly SourceColumn[],
): SourceColumn | undefined {
  const side = sideOf(name);
  const sameSide = candidates.filter((each) => side !== undefined && sideOf(each.name) === side);
  return only(sameSide) ?? only(candidates.filter((each) => isSameEvent(each.name, name)));
}

function only(columns: readonly SourceColumn[]): SourceColumn | undefined {
  return columns.length === 1 ? columns[0] : undefined;
}
