/**
 * No body makes the readers of line protocol and remote write fail with an internal error, and
 * reading a body in slices gives the same result as reading it at once.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { requestOf } from '../../../test/support/clients/messages.ts';
import { readBody } from '../../../test/support/components/line-reader.ts';
import { expectClientError, FUZZ_RUNS, mutated } from '../../../test/support/inputs/mutations.ts';
import { BytesCache } from '../../base/bytes/bytes-cache.ts';
import { BODY_BYTES_PER_TURN } from '../../base/limits/requests.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import { type BatchWriter, chargeSeries, type Series } from '../../ingest/api.ts';
import { LineMemory, LineReader } from '../influx/line-reader.ts';
import { precisionOf } from '../influx/precision.ts';
import { asVersion1 } from '../prometheus/remote-write-2.ts';
import { RemoteWriteReader } from '../prometheus/remote-write-reader.ts';
import type { BodyReader } from './write-body.ts';
import { WriteReport } from './write-report.ts';

type Open = (body: Buffer, writer: BatchWriter, report: WriteReport) => BodyReader;

const memory = new LineMemory();
const seriesCache = new BytesCache<Series | string>(seriesCaches, chargeSeries);
const precision = precisionOf(new URLSearchParams());
const now = { lo: 0, hi: 0 };

const lines: Open = (body, writer, report) =>
  new LineReader({ body, precision, table: undefined, now, writer, report }, memory);
const samples: Open = (body, writer, report) =>
  new RemoteWriteReader({ body, writer, report }, seriesCache);

function read(open: Open, body: Buffer, sliceBytes: number) {
  const report = new WriteReport();
  const { records, pauses } = readBody((writer) => open(body, writer, report), { sliceBytes });
  report.stored = records.length;
  return { pauses, outcome: report.text('line') };
}

function checkSlices(open: Open, body: Buffer): void {
  try {
    expect(read(open, body, 1).outcome).toBe(read(open, body, body.length).outcome);
  } catch (error) {
    expectClientError(error);
  }
}

describe('line protocol', () => {
  test('a mutated body is read or rejected', async () => {
    const sample =
      'm,a=b,c=d\\ e x=1.5,y=2i,s="a\\"\nb",t=true 1000\r\n# note\nn\\,m x=-1e3,x=4u\n';
    const bytes = fc.constantFrom(...Buffer.from('\\", =\n\r#1e.\0é'));
    const bodies = mutated([[...Buffer.from(sample)]], bytes);
    await fc.assert(
      fc.property(bodies, (body) => checkSlices(lines, Buffer.from(body))),
      FUZZ_RUNS,
    );
  });

  test.each(['x\n', '#\n', '\n'])('the reader pauses in a long run of %j', (line) => {
    const body = Buffer.alloc(10 * BODY_BYTES_PER_TURN, line);
    expect(read(lines, body, BODY_BYTES_PER_TURN).pauses).toBe(9);
  });

  test.each([
    ['m', ',a=b', 'a measurement and tags of more than 65536 bytes'],
    ['m ', 'a=1,b=1,', 'fields of more than 4194304 bytes'],
    ['m a=', '1', 'fields of more than 4194304 bytes'],
  ])('a line of 20 MB that is %j and repeats %j is rejected', (start, unit, reason) => {
    const body = Buffer.concat([
      Buffer.from(start),
      Buffer.alloc(20e6, unit),
      Buffer.from('\nm a=1'),
    ]);
    const { outcome } = read(lines, body, BODY_BYTES_PER_TURN);
    expect(outcome).toContain('1 of 2 lines not stored');
    expect(outcome).toContain(reason);
  });
});

describe('remote write', () => {
  const seriesOf = (job: string) => ({
    labels: { __name__: 'up', job },
    samples: [[1, 1000n] as const],
  });
  const version1 = requestOf([seriesOf('a'), seriesOf('b')]);
  /** The symbols `__name__` and `up`, and one series with this label and an empty sample. */
  const symbols = Buffer.from('\x22\x08__name__\x22\x02up');
  const series = Buffer.from([0x2a, 6, 0x0a, 2, 0, 1, 0x12, 0]);
  const byte = fc.oneof(fc.nat(255), fc.constantFrom(0, 0x0a, 0x12, 0x22, 0x2a, 0x80, 0xff));

  test('a mutated body of version 1 is read or rejected', async () => {
    const bodies = mutated([[...version1]], byte);
    await fc.assert(
      fc.property(bodies, (body) => checkSlices(samples, Buffer.from(body))),
      FUZZ_RUNS,
    );
  });

  test('a mutated body of version 2 is read or rejected', async () => {
    const check = (body: readonly number[]) =>
      asVersion1(Buffer.from(body)).then((plain) => checkSlices(samples, plain), expectClientError);
    const bodies = mutated([[...symbols, ...series, ...series]], byte);
    await fc.assert(fc.property(bodies, check), FUZZ_RUNS);
  });

  test('a body of version 2 is converted in slices without losing a series', async () => {
    const body = Buffer.concat([Buffer.alloc(20_000 * series.length, series), symbols]);
    const { outcome } = read(samples, await asVersion1(body), BODY_BYTES_PER_TURN);
    expect(outcome).toContain('0 of 20000 lines not stored');
  });

  test('labels that are too long reject only their own series', () => {
    const body = requestOf([seriesOf('x'.repeat(100_000)), seriesOf('a')]);
    expect(read(samples, body, BODY_BYTES_PER_TURN).outcome).toContain(
      '1 of 2 lines not stored: line 1: the labels take more than 65536 bytes',
    );
  });
});
