import { expect, test } from 'vitest';
import { expandMacros } from './macros.ts';

const VALUES = { fromMs: 1000, toMs: 61_000, intervalMs: 5000, database: 'my db', table: 't' };

test('macros get the values that Grafana gives them', () => {
  const { sql } = expandMacros(
    'SELECT bin(time, $__interval_ms), $__interval_raw_ms FROM $__database.$__table ' +
      'WHERE $__timeFilter',
    VALUES,
  );
  expect(sql).toBe(
    'SELECT bin(time, 5000ms), 5000 FROM "my db"."t" ' +
      'WHERE time BETWEEN from_milliseconds(1000) AND from_milliseconds(61000)',
  );
});

test('a macro without a value is not expanded, so that the error names it', () => {
  expect(expandMacros('SELECT $__measure', VALUES).sql).toBe('SELECT $__measure');
});

test('offsets in the expanded text map back to the original', () => {
  const text = 'SELECT $__timeFrom, x, $__timeTo, y';
  const { sql, origin } = expandMacros(text, VALUES);
  for (const word of ['SELECT', 'x', 'y']) {
    expect(origin(sql.indexOf(word))).toBe(text.indexOf(word));
  }
  expect(origin(sql.indexOf('61000') + 2)).toBe(text.indexOf('$__timeTo'));
  expect(origin(sql.length)).toBe(text.length);
});
