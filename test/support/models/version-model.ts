/** The version rule, applied to one row after the other in the order in which they arrived. */
import { LOAD_COLUMN_ID, REPLACED_COLUMN_ID } from '../../../src/base/rows/hidden-columns.ts';
import type { PlainRow } from '../components/objects.ts';

export const LOAD = `c${LOAD_COLUMN_ID}`;
const REPLACED = `c${REPLACED_COLUMN_ID}`;

const entriesOf = (row: PlainRow, name: RegExp) =>
  Object.entries(row)
    .filter(([own, value]) => name.test(own) && value !== undefined)
    .sort(([a], [b]) => a.localeCompare(b));

export const keyOf = (row: PlainRow): string =>
  entriesOf(row, /^(d\d+|measure_name|time)$/).join('|');

const valuesOf = (row: PlainRow): string =>
  entriesOf({ ...row, [LOAD]: undefined }, /^c\d+$/).join('|');
const versionOf = (row: PlainRow): bigint => (row['ts_version'] as bigint) || 1n;

/** A rejected row has the version that existed in `existing`. */
export function applyVersionRule(rows: readonly PlainRow[]) {
  const stored = new Map<string, PlainRow>();
  /** The stored rows as they were written, without their amendments. */
  const originals = new Map<string, PlainRow>();
  const rejected: PlainRow[] = [];
  const displaced: PlainRow[] = [];
  for (const row of rows) {
    const key = keyOf(row);
    const existing = stored.get(key);
    if (existing !== undefined && row['ts_version'] === 0n) {
      stored.set(key, {
        ...existing,
        ...Object.fromEntries(entriesOf(row, /^c\d+$/)),
        [LOAD]: row[LOAD],
      });
    } else if (existing === undefined || versionOf(row) > versionOf(existing)) {
      const isByLoad =
        existing !== undefined && row[LOAD] !== undefined && row[LOAD] !== existing[LOAD];
      if (isByLoad) displaced.push({ ...existing, [REPLACED]: row[LOAD] });
      stored.set(key, row);
      originals.set(key, row);
    } else if (
      versionOf(row) < versionOf(existing) ||
      valuesOf(originals.get(key)!) !== valuesOf(row)
    ) {
      rejected.push({ ...row, existing: versionOf(existing) });
    }
  }
  return { stored: [...stored.values()], rejected, displaced };
}
