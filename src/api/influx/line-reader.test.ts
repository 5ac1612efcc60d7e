import { describe, expect, test } from 'vitest';
import { type ReadRecord, readBody } from '../../../test/support/components/line-reader.ts';
import { WriteReport } from '../common/write-report.ts';
import { LineMemory, LineReader } from './line-reader.ts';
import { precisionOf } from './precision.ts';

const NOW = { lo: 5, hi: 0 };

interface Read {
  readonly records: readonly ReadRecord[];
  readonly report: WriteReport;
}

const memory = new LineMemory();

function readAll(
  body: string | Uint8Array,
  options: { table?: string; precision?: string } = {},
): Read {
  const report = new WriteReport();
  const { table, precision = '' } = options;
  const request = {
    body: Buffer.from(body),
    precision: precisionOf(new URLSearchParams({ precision })),
    table,
    now: NOW,
    report,
  };
  const { records } = readBody((writer) => new LineReader({ ...request, writer }, memory), {
    table,
  });
  return { records, report };
}

describe('a line', () => {
  test('becomes a multi-measure record of its measurement', () => {
    const { records, report } = readAll(
      'weather,location=us-midwest,season=summer temperature=82,humidity=71i,ok=t,sky="clear" 1465839830100400200\n',
    );
    expect(report.failed).toBe(0);
    expect(records).toEqual([
      {
        line: 1,
        table: 'weather',
        measureName: 'weather',
        dimensions: { location: 'us-midwest', season: 'summer' },
        fields: {
          temperature: ['double', 82],
          humidity: ['bigint', 71n],
          ok: ['boolean', true],
          sky: ['varchar', 'clear'],
        },
        time: 1465839830100400200n,
        valueBytes: 8 + 8 + 1 + 5,
      },
    ]);
  });

  test('goes into the one table that the request names', () => {
    expect(readAll('a v=1 1\nb v=1 1', { table: 'all' }).records.map((r) => r.table)).toEqual([
      'all',
      'all',
    ]);
  });

  test('without tags has its measurement as a dimension', () => {
    expect(readAll('load v=1 1').records[0]?.dimensions).toEqual({ _measurement: 'load' });
  });

  test('without a time has that of the server', () => {
    expect(readAll('load v=1').records[0]?.time).toBe(5n);
    expect(readAll('load v=1 \nload v=2\r\n').records.map((r) => r.time)).toEqual([5n, 5n]);
  });

  test.each([
    ['ns', 7n],
    ['us', 7_000n],
    ['ms', 7_000_000n],
    ['s', 7_000_000_000n],
    ['m', 420_000_000_000n],
    ['h', 25_200_000_000_000n],
  ])('counts its time in %s', (precision, time) => {
    expect(readAll('load v=1 7', { precision }).records[0]?.time).toBe(time);
  });

  test.each([
    ['1', ['double', 1]],
    ['-0.25', ['double', -0.25]],
    ['1e3', ['double', 1000]],
    ['123456789.123456789012', ['double', 123456789.12345679]],
    ['0i', ['bigint', 0n]],
    ['-9223372036854775808i', ['bigint', -(2n ** 63n)]],
    ['9223372036854775807u', ['bigint', 2n ** 63n - 1n]],
    ['TRUE', ['boolean', true]],
    ['f', ['boolean', false]],
    ['""', ['varchar', '']],
    ['"a \\"b\\", c=d\\\\ \\n"', ['varchar', 'a "b", c=d\\ \\n']],
    ['"two\nlines"', ['varchar', 'two\nlines']],
  ])('has the value %s', (text, value) => {
    expect(readAll(`m,t=x v=${text} 1`).records[0]?.fields).toEqual({ v: value });
  });

  test('has names with escapes', () => {
    const { records } = readAll('my\\ m\\,x,t\\,a\\ g=a\\=b\\ c f\\=\\ 1=2 1');
    expect(records).toMatchObject([
      {
        measureName: 'my m,x',
        dimensions: { 't,a g': 'a=b c' },
        fields: { 'f= 1': ['double', 2] },
      },
    ]);
  });

  test.each([
    // All backslashes belong to the value but the last one, which escapes.
    [String.raw`m,p=D:\\,\ old v=1 1`, ['m', { p: String.raw`D:\, old` }, 'v']],
    [String.raw`m,p=a\\\,b v=1 1`, ['m', { p: String.raw`a\\,b` }, 'v']],
    [String.raw`m,p=a\b\"c v=1 1`, ['m', { p: String.raw`a\b\"c` }, 'v']],
    [String.raw`a\\,b\=c\"d,p=x v=1 1`, [String.raw`a\,b=c"d`, { p: 'x' }, 'v']],
    [String.raw`m,p=x v\"w\,\=\ \x=1 1`, ['m', { p: 'x' }, String.raw`v"w,= \x`]],
  ])('has the names that InfluxDB reads in %s', (line, [name, tags, field]) => {
    const { records } = readAll(line as string);
    expect(records).toMatchObject([{ measureName: name, dimensions: tags }]);
    expect(Object.keys(records[0]!.fields)).toEqual([field]);
  });

  test('has the last value of a field that is there twice', () => {
    const { records } = readAll('m,t=x a=1,b=2i,a=3,c="z",c="y" 1');
    expect(records[0]?.fields).toEqual({
      a: ['double', 3],
      b: ['bigint', 2n],
      c: ['varchar', 'y'],
    });
  });

  test.each([
    ['m', 'missing fields'],
    ['m,t=x', 'missing fields'],
    ['m,t=x ', 'missing fields'],
    ['m,t=x v', 'missing field value'],
    ['m,t=x v=', 'missing field value'],
    ['m,t=x v=1,', 'missing fields'],
    [',t=x v=1', 'missing measurement'],
    ['m,=x v=1', 'missing tag key'],
    ['m,t= v=1', 'missing tag value'],
    ['m,t v=1', 'missing tag value'],
    ['m,t=x,t=y v=1', 'duplicate tags'],
    ['m v=1,v=2i', "field 'v' twice, with different types"],
    // The comma is escaped, so the intended next tag belongs to the value.
    [String.raw`m,p=D:\,t=x v=1`, 'invalid tag format'],
    ['m,t=a=b v=1', 'invalid tag format'],
    ['m a,b=1', 'missing field value'],
    [String.raw`m a\\=1,b=2`, 'missing field value'],
    ['m v=+1', 'invalid number'],
    ['m v=abc', 'invalid number'],
    ['m v=NaN', 'invalid number'],
    ['m v=1.5i', 'not an integer of 64 bits'],
    ['m v=9223372036854775808i', 'not an integer of 64 bits'],
    ['m v=18446744073709551615u', 'not an integer of 64 bits'],
    ['m v=-1u', 'an unsigned integer below 0'],
    ['m v="open', 'unbalanced quotes'],
    ['m v="a"b', 'something behind a text'],
    ['m v=1 abc', 'bad timestamp'],
    ['m v=1 99999999999999999999', 'bad timestamp'],
    ['m v=1 1 2', 'something behind the timestamp'],
    [`m,${'t'.repeat(257)}=x v=1`, 'at most 256 bytes'],
  ])('that is %j is reported, and the lines around it are read', (line, fault) => {
    const { records, report } = readAll(`ok v=1 1\n${line}\nok v=2 2`);
    expect(records.map((record) => record.line)).toEqual([1, 3]);
    expect(report.errors).toMatchObject([{ position: 2, reason: expect.stringContaining(fault) }]);
  });

  test('of a time that no 64 bits hold in nanoseconds is reported', () => {
    expect(readAll('m v=1 9999999999999', { precision: 's' }).report.errors).toMatchObject([
      { reason: expect.stringContaining('time outside range') },
    ]);
  });

  test('that is not UTF-8 is reported, the others are read', () => {
    const body = Buffer.concat([
      Buffer.from('é,t=ü v="ö" 1\nm,t='),
      Buffer.from([0xff]),
      Buffer.from(' v=1\nm v="'),
      Buffer.from([0xc3]),
      Buffer.from('"\né,t=ü v="ö" 2'),
    ]);
    const { records, report } = readAll(body);
    expect(records.map((record) => record.line)).toEqual([1, 4]);
    expect(report.errors.map(({ position }) => position)).toEqual([2, 3]);
  });
});

describe('many lines', () => {
  test('are numbered as a text editor does it', () => {
    const { records } = readAll('\n# a comment\r\n\r\n  m v="a\nb" 1\nm v="c" 2\n\n');
    expect(records.map((record) => record.line)).toEqual([4, 6]);
  });

  test('behind a backslash and a line break are a part of the line before', () => {
    const { records, report } = readAll('m,p=a\\\nother v=1 1\nm v=2 2');
    expect(records.map((record) => [record.line, record.measureName])).toEqual([[3, 'm']]);
    expect(report.errors.map(({ position }) => position)).toEqual([1]);
  });

  test('may have byte-order marks, as files do that were put together', () => {
    const { records, report } = readAll('\ufeffm v=1 1\n\ufeff# no line\n\ufeffm v=2 2\n\ufeff');
    expect(report.failed).toBe(0);
    expect(records.map((record) => [record.line, record.measureName])).toEqual([
      [1, 'm'],
      [3, 'm'],
    ]);
  });

  test('are cut into batches by table', () => {
    const lines = Array.from({ length: 1000 }, (_, i) => `mem${i % 3},host=h${i % 7} v=${i}i ${i}`);
    const { records, report } = readAll(lines.join('\n'));
    expect(report.failed).toBe(0);
    expect(records.map((r) => r.fields['v'])).toEqual(lines.map((_, i) => ['bigint', BigInt(i)]));
    expect(records.map((r) => r.table)).toEqual(lines.map((_, i) => `mem${i % 3}`));
  });

  test('of more tables than are kept open at once are all read', () => {
    const lines = Array.from({ length: 1000 }, (_, i) => `m${i % 300} v=${i} ${i}`);
    const { records } = readAll(lines.join('\n'));
    expect(records.map((r) => r.line)).toEqual(lines.map((_, i) => i + 1));
  });

  test('of series in changing order and with changing fields are told apart', () => {
    for (const stride of [1, 7, 11]) {
      const lines = Array.from({ length: 300 }, (_, i) => {
        const at = (i * stride) % 300;
        const fields = at % 2 === 0 ? `a=${at}i,b=${at}` : `a=${at}i,c="${at}"`;
        return `m,host=h${at} ${fields} ${at}`;
      });
      const { records, report } = readAll(lines.join('\n'));
      expect(report.failed).toBe(0);
      records.forEach((record, i) => {
        const at = (i * stride) % 300;
        const rest = at % 2 === 0 ? { b: ['double', at] } : { c: ['varchar', String(at)] };
        expect(record.dimensions).toEqual({ host: `h${at}` });
        expect(record.fields).toEqual({ a: ['bigint', BigInt(at)], ...rest });
      });
    }
  });
});

describe('the report', () => {
  test('tells of the first faults and counts the others', () => {
    const { report } = readAll('bad\n'.repeat(50));
    expect(report.malformed).toBe(50);
    expect(report.errors).toHaveLength(20);
    expect(report.text('line')).toMatch(
      /^partial write: 50 of 50 lines not stored: line 1: .*; and 30 more$/,
    );
  });
});
