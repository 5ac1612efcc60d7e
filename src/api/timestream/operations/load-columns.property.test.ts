/** Records that are sent as columns become the same rows as by WriteRecords. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../../test/harness/scale.ts';
import { CONTEXT, newIngest } from '../../../../test/support/components/new-ingest.ts';
import { columnBatches } from '../../../../test/support/inputs/column-batches.ts';
import { type BuiltRecord, recordsOf } from '../../../codecs/columns/api.ts';
import { type BatchOutcome, RowSender } from '../../../import/send/api.ts';
import { loadColumns } from './load-columns.ts';

const text = fc.oneof(
  fc.constantFrom('a', 'press 1', 'NULL', '007', 'a,b', 'say "hi"', 'two\nlines', ' ', '"', 'é😀'),
  fc.string({ minLength: 1, maxLength: 12 }).filter((each) => !/[\ud800-\udfff]/.test(each)),
);
const number = fc.double({ noNaN: true, noDefaultInfinity: true }).map(String);
const whole = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(String);

/** Attributes with their types, of which each record has some. */
const MEASURES = [
  ['usage', 'DOUBLE', number],
  ['idle', 'DOUBLE', number],
  ['jobs', 'BIGINT', whole],
  ['state', 'VARCHAR', text],
  ['isOn', 'BOOLEAN', fc.constantFrom('true', 'false')],
] as const;

const multi = fc
  .uniqueArray(fc.constantFrom(...MEASURES), { minLength: 1 })
  .chain((some) =>
    fc.tuple(...some.map(([Name, Type, value]) => value.map((Value) => ({ Name, Value, Type })))),
  )
  .map((MeasureValues) => ({ MeasureValueType: 'MULTI' as const, MeasureValues }));
const single = fc.oneof(
  number.map((MeasureValue) => ({ MeasureValueType: 'DOUBLE' as const, MeasureValue })),
  text.map((MeasureValue) => ({ MeasureValueType: 'VARCHAR' as const, MeasureValue })),
);

const record = fc
  .record({
    site: fc.option(fc.oneof(text, fc.constant(''))),
    host: text,
    name: fc.constantFrom('cpu', 'load', 'a,b'),
    measured: fc.oneof(multi, single),
  })
  .map(({ site, host, name, measured }) => ({
    Dimensions: [
      { Name: 'host', Value: host },
      ...(site === null ? [] : [{ Name: 'site', Value: site }]),
    ],
    // A measure name has one type.
    MeasureName: `${name} ${measured.MeasureValueType}`,
    ...measured,
  }));

/** The rows as texts in some order, as JSON has no integers of 64 bits. */
function rowTexts(rows: readonly object[]): readonly string[] {
  return rows.map((row) => Object.entries(row).map(String).sort().join('|')).sort();
}

test('whatever columns they have, and however their texts look', async () => {
  const all = fc.array(record, { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(all, async (some) => {
      const [one, other] = [await newIngest(), await newIngest()];
      const nowMs = Math.floor(one.clock.nowMs());
      const records: readonly BuiltRecord[] = some.map((each, at) => ({
        ...each,
        Time: `${nowMs - at}000000`,
      }));
      expect(await one.write(records, { TimeUnit: 'NANOSECONDS' })).toMatchObject({
        RecordsIngested: { Total: records.length },
      });
      const handler = loadColumns(other);
      const sender = new RowSender({
        database: 'iot',
        table: 'sensors',
        async post(body) {
          const response = String(await handler(Buffer.from(body), CONTEXT));
          return (JSON.parse(response) as { readonly Outcomes: readonly BatchOutcome[] }).Outcomes;
        },
        pause: (error) => Promise.reject(error),
      });
      const batches = columnBatches(records);
      expect(await sender.send(batches)).toEqual({ repeated: 0, refused: [] });
      expect(rowTexts(other.rows())).toEqual(rowTexts(one.rows()));
      // The fallback for servers without LoadColumns converts the batches back to records.
      const fallback = await newIngest();
      await fallback.write(await recordsOf(batches[0]!.bytes), { TimeUnit: 'NANOSECONDS' });
      expect(rowTexts(fallback.rows())).toEqual(rowTexts(one.rows()));
    }),
    { numRuns: scaled(100) },
  );
});
