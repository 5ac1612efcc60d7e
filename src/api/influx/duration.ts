/** Reads the retention in `CREATE DATABASE name WITH [DURATION d] [REPLICATION n] …`. */

import { validation } from '../../base/errors.ts';
import { MAGNETIC_RETENTION_DAYS_MAX } from '../../base/limits/catalog.ts';

const UNIT_SECONDS: Readonly<Record<string, number>> = {
  ns: 1e-9,
  u: 1e-6,
  µ: 1e-6,
  ms: 1e-3,
  s: 1,
  m: 60,
  h: 3600,
  d: 86_400,
  w: 604_800,
};
const TERM = /(\d{1,20})(ns|ms|[uµsmhdw])/gy;

/**
 * Returns the days of the options after WITH: Infinity if rows are to be kept for ever, and
 * undefined if there is no duration. Throws ValidationException.
 */
export function durationDays(options: string): number | undefined {
  const words = options.toLowerCase().split(/\s+/);
  const at = words.findIndex(
    (word, index) => word === 'duration' && !['shard', 'name'].includes(words[index - 1] ?? ''),
  );
  if (at < 0) return undefined;
  const text = words[at + 1] ?? '';
  if (text === 'inf') return Infinity;
  let seconds = 0;
  const rest = text.replace(TERM, (_, count: string, unit: string) => {
    seconds += Number(count) * UNIT_SECONDS[unit]!;
    return '';
  });
  if (text === '' || rest !== '')
    throw validation(`error parsing query: found '${text.slice(0, 100)}', expected duration`);
  const days = seconds / 86_400;
  return days === 0 || days > MAGNETIC_RETENTION_DAYS_MAX ? Infinity : days;
}
