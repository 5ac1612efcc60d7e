/** Doubles and plain times take short cuts, which must give what their text gives. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import type { Mapping } from '../infer/mapping.ts';
import { readNumber, shortDecimal } from '../infer/number-text.ts';
import { cellOf } from '../read/rows.ts';
import { RecordBuilder } from './record-builder.ts';

test('a short decimal has the value of its text, and is no number with a decimal comma', async () => {
  const unit = fc.constantFrom(...'-..00123456789');
  let found = 0;
  const property = fc.property(fc.string({ unit, maxLength: 18, size: 'max' }), (text) => {
    const value = shortDecimal(text);
    if (Number.isNaN(value)) return;
    found++;
    expect([value, readNumber(text, ',')]).toEqual([Number(text), undefined]);
  });
  await fc.assert(property, { numRuns: scaled(5000) });
  expect(found).toBeGreaterThan(scaled(100));
});

test('typed rows are sent like their cells', async () => {
  const time = fc.constantFrom<string | number | null>(
    ...[
      '2026-10-25 01:30:00',
      '2026-10-25 02:30:00',
      '2026-03-29 02:30:00',
      '2026-01-02 03:04:05.06Z',
    ],
    ...['2026-02-30 00:00:00', '1969-12-31 23:59:59.5', '', null, 1.5],
  );
  const finite = fc.double({ noNaN: true, noDefaultInfinity: true });
  const value = fc.oneof(finite, fc.constantFrom(null, 'NaN', 'Infinity', -0, -999, 7));
  const rows = fc.array(fc.tuple(time, value, value, value));
  const property = fc.property(rows, fc.subarray(['-999']), (all, missing) => {
    const mapping: Mapping = {
      time: { column: 't', format: 'iso', zone: 'Europe/Berlin' },
      dimensions: { id: 'id' },
      measureName: { value: 'm' },
      measures: { d: { column: 'd', type: 'double' }, n: { column: 'n', type: 'bigint' } },
      missing,
    };
    const newBuilder = () => new RecordBuilder(mapping, ['t', 'id', 'd', 'n']);
    const [typed, plain] = [newBuilder(), newBuilder()];
    for (const [id, row] of all.entries())
      expect(typed.appendValues(row, id)).toBe(plain.append(row.map(cellOf), id));
    expect(typed.writer.take()).toEqual(plain.writer.take());
  });
  await fc.assert(property, { numRuns: scaled(500) });
});
