/** Tests that callers can request the outcome of each record, including for whole files of rows. */
import { CreateDatabaseCommand, CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { beforeAll, expect, test } from 'vitest';
import { signedHeaders } from '../support/clients/sign.ts';
import { type SharedTessera, sharedTessera } from '../support/servers/shared-tessera.ts';

const NOW_MS = Date.now();
const LATE_MS = NOW_MS - 30 * 24 * 3600 * 1000;

const DatabaseName = 'outcomes';

let server: SharedTessera;

beforeAll(async () => {
  server = sharedTessera();
  const late = { EnableMagneticStoreWrites: true };
  await server.write.send(new CreateDatabaseCommand({ DatabaseName }));
  await server.write.send(
    new CreateTableCommand({
      DatabaseName,
      TableName: 'rows',
      MagneticStoreWriteProperties: late,
    }),
  );
});

const record = (at: number, value: string, ms = NOW_MS) => ({
  Dimensions: [{ Name: 'host', Value: 'a' }],
  MeasureName: 'cpu',
  MeasureValue: value,
  Time: String(ms - at),
});

const request = (Records: readonly object[]) =>
  JSON.stringify({ DatabaseName, TableName: 'rows', Records });

/** A LoadRows batch with the same records. */
function part(rows: readonly string[], changed: object = {}): string {
  const text = rows.map((row) => `${row}\n`).join('');
  const head = {
    TargetDatabaseName: DatabaseName,
    TargetTableName: 'rows',
    Columns: ['time', 'host', 'load'],
    DataModel: {
      TimeColumn: 'time',
      DimensionMappings: [{ SourceColumn: 'host' }],
      MixedMeasureMappings: [
        { SourceColumn: 'load', TargetMeasureName: 'cpu', MeasureValueType: 'DOUBLE' },
      ],
    },
    Bytes: Buffer.byteLength(text),
    ...changed,
  };
  return `${JSON.stringify(head)}\n${text}`;
}

async function post(operation: string, body: string, headers: Record<string, string> = {}) {
  const target = `Timestream_20181101.${operation}`;
  const bytes = Buffer.from(body);
  const signed = signedHeaders(server, target, bytes);
  const response = await fetch(server.url, {
    method: 'POST',
    headers: { ...signed, ...headers },
    body: bytes,
  });
  return { headers: response.headers, answer: (await response.json()) as object };
}

test('each batch of a LoadRows request has its own outcome', async () => {
  const at = (ms: number, value: string, host = 'a') => `${ms},${host},${value}`;
  const parts = [
    part([at(NOW_MS - 1, '1'), at(NOW_MS - 2, '2')]),
    part([at(NOW_MS - 1, '1'), at(LATE_MS, '3'), at(NOW_MS - 7, '')]),
    part([at(NOW_MS - 4, '4'), at(NOW_MS - 1, '9'), at(NOW_MS - 5, 'five')]),
    part([at(NOW_MS - 6, '6')], { TargetTableName: 'other' }),
    part([at(NOW_MS - 6, '6')], { Columns: ['time', 'load', 'region'] }),
  ];
  const { answer } = await post('LoadRows', parts.join(''));
  expect(answer).toMatchObject({
    Outcomes: [
      { Stored: 2, Repeated: 0, Empty: 0, Rejected: [] },
      { Stored: 1, Repeated: 1, Empty: 1, Rejected: [] },
      {
        Stored: 1,
        Rejected: [
          { Line: 2, Reason: expect.stringContaining('version') },
          { Line: 3, Reason: expect.stringContaining('"five"') },
        ],
      },
      { __type: expect.stringMatching(/#ResourceNotFoundException$/) },
      { message: "The rows have no column 'host'." },
    ],
  });
  expect((await post('LoadRows', '')).answer).toEqual({ Outcomes: [] });
  const cut = part([at(NOW_MS, '1')], { Bytes: 1000 });
  expect((await post('LoadRows', cut)).answer).toMatchObject({
    message: 'A part has fewer bytes than its first line says.',
  });
});

test('WriteRecords reports outcomes if the client requests them with a header', async () => {
  const wanted = { 'x-tessera-outcomes': 'all' };
  const late = request([record(10, '1', LATE_MS), record(11, '1', LATE_MS)]);
  await post('WriteRecords', late, wanted);
  const { headers, answer } = await post('WriteRecords', late, wanted);
  expect(answer).toMatchObject({ RecordsIngested: { Total: 0 } });
  expect(headers.get('x-tessera-repeated-records')).toBe('2');
  const other = request([record(10, '2', LATE_MS)]);
  expect((await post('WriteRecords', other)).answer).toMatchObject({
    RecordsIngested: { Total: 1 },
  });
  const lost = await post('WriteRecords', other, wanted);
  expect(lost.answer).toMatchObject({ RejectedRecords: [{ RecordIndex: 0 }] });
});
