import { expect, test } from 'vitest';
import { BACKUPS, type BackupReport, withPresentRows } from './present-rows.ts';

test('SHOW BACKUPS keeps its deprecated columns in position, equal to their replacements', () => {
  const contents = { fromMs: 1000, untilMs: 2000, bytes: 7, verifiedMs: 3000 };
  const report = { target: '/backup', lagMs: 40, contents } as BackupReport;
  const present = { members: () => [], backups: () => [report], queries: () => [] };
  const { columns, rows } = withPresentRows(BACKUPS, 0n, present);
  const names = columns.map(({ name }) => name);
  const row = rows[0] ?? [];
  const expected = ['1970-01-01 00:00:01.000000000', '40', '1970-01-01 00:00:03.000000000'];
  expect([names[1], names[3], names[5]]).toEqual(['oldest_moment', 'behind_ms', 'proved']);
  expect([row[1], row[3], row[5]]).toEqual(expected);
  const replacements = ['restorable_from', 'lag_ms', 'last_verified'];
  expect(replacements.map((name) => row[names.indexOf(name)])).toEqual(expected);
});
