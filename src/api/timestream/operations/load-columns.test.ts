import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { CONTEXT, newIngest } from '../../../../test/support/components/new-ingest.ts';
import { columnBatches } from '../../../../test/support/inputs/column-batches.ts';
import { batchToJson } from '../../../cluster/forwarded-json.ts';
import type { BuiltRecord } from '../../../codecs/columns/api.ts';
import { nextTurn } from '../../../host/timers.ts';
import { WriteRecordsDecoder } from '../write-records/decoder.ts';
import { mergeRecords } from '../write-records/merge.ts';
import { loadColumns } from './load-columns.ts';

type Values = NonNullable<BuiltRecord['MeasureValues']>;

async function newLoader() {
  const world = await newIngest();
  const handler = loadColumns(world);
  const nowMs = Math.floor(world.clock.nowMs());
  let records = 0;
  const record = (MeasureValues: Values, Name = 'host'): BuiltRecord => ({
    Dimensions: [{ Name, Value: 'a' }],
    MeasureName: 'm',
    MeasureValueType: 'MULTI',
    MeasureValues,
    Time: `${nowMs - records++}000000`,
  });
  const load = async (bytes: Uint8Array, context = CONTEXT) => {
    const header = { TargetDatabaseName: 'iot', TargetTableName: 'sensors', Bytes: bytes.length };
    const body = Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), bytes]);
    return JSON.parse(String(await handler(body, context))).Outcomes[0];
  };
  return { world, record, load };
}

const encoded = (records: readonly BuiltRecord[]) => columnBatches(records)[0]!.bytes;
const ONE: Values = [{ Name: 'n', Value: '1', Type: 'DOUBLE' }];

test('the byte layout of version 1 does not change', () => {
  const series = { Dimensions: [{ Name: 'h', Value: '' }], MeasureName: 'm' };
  const MeasureValues: Values = [{ Name: 's', Value: 'x', Type: 'VARCHAR' }];
  const bytes = encoded([
    { ...series, Time: '-1', MeasureValueType: 'MULTI', MeasureValues },
    { ...series, Time: '2', MeasureValueType: 'BOOLEAN', MeasureValue: 'true' },
  ]);
  const expected = [
    '01 0200 0100 0200',
    '0800 01006d 010068 0000',
    '0000 0000 ffffffffffffffff 0200000000000000',
    '010073 03 01 01 0100 010078 0000',
    '0000 04 01 02 01',
  ];
  expect(Buffer.from(bytes).toString('hex')).toBe(expected.join('').replaceAll(' ', ''));
});

test('an empty string is a value, even if a row has no other', async () => {
  const { world, record, load } = await newLoader();
  const multi = record([{ Name: 'note', Value: '', Type: 'VARCHAR' }]);
  const single = { ...record([]), MeasureName: 's', MeasureValue: '' };
  const bytes = encoded([multi, { ...single, MeasureValueType: 'VARCHAR' }]);
  expect(await load(bytes)).toEqual({ Stored: 2, Repeated: 0, Empty: 0, Rejected: [] });
  expect(world.rows()).toMatchObject([{ note: '' }, { 'measure_value::varchar': '' }]);
  expect(await load(bytes)).toMatchObject({ Stored: 0, Repeated: 2 });
});

test('empty strings and negative zero survive forwarding to an older member', async () => {
  const { world, record, load } = await newLoader();
  const owner = await newIngest();
  const decoder = new WriteRecordsDecoder({ allowsEmptyStrings: true });
  vi.spyOn(world.ingest, 'write').mockImplementation((batch, account) => {
    const body = batchToJson(batch, [0, 1]);
    expect(() => new WriteRecordsDecoder().decode(body)).toThrow('validation error');
    return owner.ingest.write(mergeRecords(decoder.decode(body)), account);
  });
  const multi = record([
    { Name: 'note', Value: '', Type: 'VARCHAR' },
    { Name: 'n', Value: '-0', Type: 'DOUBLE' },
  ]);
  const single = { ...record([]), MeasureName: 's', MeasureValue: '' };
  await load(encoded([multi, { ...single, MeasureValueType: 'VARCHAR' }]));
  expect(owner.rows()).toMatchObject([{ note: '', n: -0 }, { 'measure_value::varchar': '' }]);
});

test('an invalid record rejects only its own row', async () => {
  const { record, load } = await newLoader();
  const outcome = await load(
    encoded([
      record(ONE, 'time'),
      record([{ Name: 'measure_name', Value: '1', Type: 'BIGINT' }]),
      record([...ONE, { Name: 'n', Value: '1', Type: 'BIGINT' }]),
      record([...ONE, { Name: '', Value: '1', Type: 'BIGINT' }]),
      record([{ Name: '', Value: '1', Type: 'TIMESTAMP' }]),
      { ...record(ONE), MeasureName: '' },
      { ...record(ONE), Dimensions: [] },
      record(ONE, ''),
      record([]),
      record(ONE),
    ]),
  );
  expect(outcome).toMatchObject({ Stored: 2, Empty: 1 });
  expect(outcome.Rejected.map(({ Row }: { Row: number }) => Row)).toEqual([0, 1, 2, 3, 4, 5, 7]);
});

test('a caller needs the permission to write to the table', async () => {
  const { record, load } = await newLoader();
  const require = vi.fn();
  await load(encoded([record(ONE)]), { ...CONTEXT, caller: { ...CONTEXT.caller, require } });
  expect(require).toHaveBeenCalledWith('timestream:WriteRecords', expect.anything());
});

test('a damaged batch is either loaded or rejected as a whole, with a reason', async () => {
  const { world, record, load } = await newLoader();
  const values: Values = [
    ...ONE,
    { Name: 's', Value: 'é', Type: 'VARCHAR' },
    { Name: 'b', Value: 'true', Type: 'BOOLEAN' },
    { Name: 't', Value: '5', Type: 'TIMESTAMP' },
  ];
  const valid = encoded([record(values), record(ONE, 'site'), record(values.slice(1))]);
  const write = vi.spyOn(world.ingest, 'write');
  const edit = fc.tuple(fc.nat(valid.length - 1), fc.oneof(fc.nat(6), fc.nat(255)));
  const length = fc.option(fc.nat(valid.length), { nil: undefined, freq: 2 });
  await fc.assert(
    fc.property(fc.array(edit, { maxLength: 3 }), length, async (edits, end) => {
      const bytes = valid.slice(0, end);
      for (const [at, byte] of edits) bytes[at] = byte;
      write.mockClear();
      const { Stored, Repeated, Empty, Rejected, message } = await load(bytes);
      if (message === undefined) expect(Stored + Repeated + Empty + Rejected.length).toBe(3);
      else expect([message, write.mock.calls]).toEqual([expect.stringContaining('malformed'), []]);
    }),
    { numRuns: 800 },
  );
});

test('a large batch is written over many turns of the event loop', async () => {
  const { world, record, load } = await newLoader();
  const batches = columnBatches(Array.from({ length: 9000 }, () => record(ONE)));
  expect(batches.map(({ ids }) => ids.length)).toEqual([8192, 808]);
  const write = vi.spyOn(world.ingest, 'write');
  let outcome: unknown;
  void load(batches[0]!.bytes)
    .catch(String)
    .then((settled) => {
      outcome = settled;
    });
  while (outcome === undefined) {
    await nextTurn();
    expect(write.mock.calls.length).toBeLessThanOrEqual(20);
    write.mockClear();
  }
  expect(outcome).toMatchObject({ Stored: 8192 });
});
