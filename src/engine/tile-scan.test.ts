/** Tests how SQL reads columns that TypeScript fills, in both forms of scan-output.ts. */
import { tmpdir } from 'node:os';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  type Engine,
  openEngine,
  readRows,
  type ScanColumn,
  type ScanDictionary,
  type ScanSource,
  scanDictionary,
} from './api.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openEngine({
    memoryLimitBytes: 256 * 1024 * 1024,
    threads: 2,
    tempDirectory: `${tmpdir()}/tessera-engine-scan-test`,
    allowedDirectories: [],
  });
});

afterAll(() => engine.close());

const LONG = 'a dimension value of more than twelve bytes, größer';

/** The host of a row. Hosts have one, two and three rows in turn. */
function hostOf(row: number): number {
  return 3 * Math.floor(row / 6) + [0, 1, 1, 2, 2, 2][row % 6]!;
}

/** Rows of hosts, each third of which has no name. */
function hosts(rows: number, columns = ['host', 'value']) {
  const names = scanDictionary(
    Array.from({ length: rows }, (_, host) => (host % 2 === 0 ? `h${host}` : `${LONG} ${host}`)),
  );
  return source({
    columns: columns.map((name) =>
      name === 'host' ? { name, type: 'varchar', isOfRun: true } : { name, type: 'double' },
    ),
    rows,
    fill(column, name, from, count) {
      if (name === 'value') for (let i = 0; i < count; i++) column.doubles[i] = from + i;
      for (let i = 0; name === 'host' && i < count;) {
        const host = hostOf(from + i);
        const until = i;
        while (i < count && hostOf(from + i) === host) i += 1;
        if (host % 3 === 2) column.setNulls(until, i);
        else column.fillText(names, host, until, i);
      }
    },
  });
}

/** The size that sources say they have, by which the engine chooses how it reads them. */
/** Every row has a text of its own. */
const NOTES: ScanDictionary = {
  text: (row) => (row % 2 === 0 ? `n${row}` : `${LONG} ${row}`),
};

let rowsEstimated = 0;

/**
 * Creates a source that fills columns by their names, and records which columns each cursor was
 * opened for.
 */
function source(options: {
  readonly columns: ScanSource['columns'];
  readonly rows: number;
  readonly step?: number;
  fill(column: ScanColumn, name: string, from: number, rows: number): void;
}): ScanSource & { readonly opened: (readonly number[])[] } {
  const opened: (readonly number[])[] = [];
  return {
    columns: options.columns,
    rowsEstimated,
    opened,
    open(projected) {
      opened.push(projected);
      let done = 0;
      return {
        next(out, rowsMax) {
          const rows = Math.min(options.step ?? Math.min(rowsMax, 3000), options.rows - done);
          if (rows === 0) return 0;
          for (const [k, column] of out.entries()) {
            options.fill(column, options.columns[projected[k]!]!.name, done, rows);
          }
          done += rows;
          return rows;
        },
      };
    },
  };
}

const REGIONS = ['eu', LONG, 'us-east-1'];

test('a column of lists', async () => {
  const points = source({
    columns: [
      { name: 'id', type: 'bigint' },
      {
        name: 'points',
        type: {
          list: {
            struct: [
              ['time', 'bigint'],
              ['value', 'double'],
            ],
          },
        },
      },
    ],
    rows: 5000,
    fill(column, name, from, rows) {
      for (let row = 0; row < rows; row++) {
        const id = from + row;
        if (name === 'id') column.bigints[row] = BigInt(id);
        else if (id % 4 === 0) column.lists?.setNull(row);
        else {
          const start = column.lists!.startList(row, id % 4);
          const [times, values] = column.lists!.child.fields;
          for (let at = start; at < start + (id % 4); at++) {
            times!.bigints[at] = BigInt(id);
            values!.doubles[at] = (at - start) / 2;
          }
        }
      }
    },
  });
  const scan = engine.addScan(points);
  const sql = `SELECT count(*), count(points), sum(len(points)), sum(points[1].time - id),
    sum(list_sum(list_transform(points, lambda p: p.value))) FROM ${engine.tableOf(scan)}`;
  const as = `SELECT CAST(COLUMNS(*) AS VARCHAR) FROM (${sql})`;
  expect(await readRows(engine, as)).toEqual([['5000', '3750', '7500', '0', '2500.0']]);
  engine.dropScan(scan);
});

function allTypes(
  rows: number,
  dictionary: ScanDictionary = scanDictionary(REGIONS),
  step?: number,
) {
  return source({
    columns: [
      { name: 'flag', type: 'boolean' },
      { name: 'small', type: 'integer' },
      { name: 'time', type: 'bigint' },
      { name: 'value', type: 'double' },
      { name: 'region', type: 'varchar' },
      { name: 'note', type: 'varchar' },
    ],
    rows,
    ...(step !== undefined && { step }),
    fill(column, name, from, count) {
      const codes = Int32Array.from({ length: count }, (_, i) => ((from + i) % 4) - 1);
      if (name === 'region') column.putCodes(dictionary, codes, { from: 0, until: count, row: 0 });
      for (let i = 0; i < count; i++) {
        const row = from + i;
        if (name === 'flag') column.bytes[i] = row % 2;
        if (name === 'small') column.ints[i] = -row;
        if (name === 'time') column.bigints[i] = BigInt(row) * 1_000_000_000_000n;
        if (name === 'value') column.doubles[i] = row / 2;
        if (name === 'note') column.fillText(NOTES, row, i, i + 1);
        if (name !== 'region' && row % 5 === 4) column.setNull(i);
      }
    },
  });
}

describe.each([
  ['row by row', 0],
  ['in runs', 1_000_000],
])('a scan that is read %s', (_, estimated) => {
  beforeAll(() => {
    rowsEstimated = estimated;
  });

  test('gives all types, NULLs, short and long texts', async () => {
    const id = engine.addScan(allTypes(6));
    expect(await readRows(engine, `SELECT * FROM ${engine.tableOf(id)}`)).toEqual([
      [false, 0, 0n, 0, null, 'n0'],
      [true, -1, 1000000000000n, 0.5, 'eu', `${LONG} 1`],
      [false, -2, 2000000000000n, 1, LONG, 'n2'],
      [true, -3, 3000000000000n, 1.5, 'us-east-1', `${LONG} 3`],
      [null, null, null, null, null, null],
      [true, -5, 5000000000000n, 2.5, 'eu', `${LONG} 5`],
    ]);
    engine.dropScan(id);
  });

  test('of an empty source gives no rows', async () => {
    const id = engine.addScan(allTypes(0));
    expect(await readRows(engine, `SELECT * FROM ${engine.tableOf(id)}`)).toEqual([]);
    expect(
      await readRows(engine, `SELECT count(*), sum(value) FROM ${engine.tableOf(id)}`),
    ).toEqual([[0n, null]]);
    engine.dropScan(id);
  });

  test('forgets the NULLs of the chunk before', async () => {
    const scan = source({
      columns: [{ name: 'v', type: 'integer' }],
      rows: 20,
      step: 10,
      fill(column, _name, from, rows) {
        for (let i = 0; i < rows; i++) column.ints[i] = from + i;
        if (from === 0) column.setNulls(2, 9);
      },
    });
    const id = engine.addScan(scan);
    const rows = await readRows(
      engine,
      `SELECT count(v), sum(v)::BIGINT FROM ${engine.tableOf(id)}`,
    );
    expect(rows).toEqual([[13n, 0n + 1n + 9n + 145n]]);
    engine.dropScan(id);
  });

  test('joins and groups scans by texts of several dictionaries', async () => {
    const left = engine.addScan(allTypes(9000));
    const right = engine.addScan(allTypes(7, scanDictionary([...REGIONS]), 3));
    const rows = await readRows(
      engine,
      `SELECT region, count(*) FROM ${engine.tableOf(left)} a JOIN ${engine.tableOf(right)} b
       USING (region) GROUP BY region ORDER BY region`,
    );
    expect(rows).toEqual([
      [LONG, 4500n],
      ['eu', 4500n],
      ['us-east-1', 2250n],
    ]);
    engine.dropScan(left);
    engine.dropScan(right);
  });

  test('keeps constant runs of a growing dictionary', async () => {
    const texts: string[] = [];
    const dictionary = scanDictionary(texts);
    const scan = (): ScanSource =>
      source({
        columns: [{ name: 'host', type: 'varchar' }],
        rows: 3000 * 100,
        step: 100,
        fill(column, _name, from, rows) {
          const code = from / 100;
          if (texts.length <= code) texts.push(code % 2 === 0 ? `h${code}` : `${LONG} ${code}`);
          column.fillText(dictionary, code, 0, rows);
        },
      });
    for (let round = 0; round < 3; round++) {
      const id = engine.addScan(scan());
      const rows = await readRows(
        engine,
        `SELECT host, count(*) FROM ${engine.tableOf(id)} GROUP BY host ORDER BY host`,
      );
      const expected = [...texts].sort((a, b) => (a < b ? -1 : 1)).map((text) => [text, 100n]);
      expect(rows).toEqual(expected);
      engine.dropScan(id);
    }
  });

  test('takes any mix of runs, codes, texts and NULLs in a chunk', async () => {
    const dictionary = scanDictionary(REGIONS);
    const id = engine.addScan(
      source({
        columns: [{ name: 'v', type: 'varchar' }],
        rows: 24,
        step: 8,
        fill(column, _name, from) {
          column.fillText(dictionary, 1, 0, 3);
          column.fillText(dictionary, 1, 3, from === 8 ? 8 : 4);
          if (from === 8) return;
          column.fillText(dictionary, from === 0 ? 2 : -1, 4, 6);
          column.putCodes(dictionary, [9, 0, -1], { from: 1, until: 3, row: 6 });
        },
      }),
    );
    expect(await readRows(engine, `SELECT v FROM ${engine.tableOf(id)}`)).toEqual(
      [
        [LONG, LONG, LONG, LONG, 'us-east-1', 'us-east-1', 'eu', null],
        new Array(8).fill(LONG),
        [LONG, LONG, LONG, LONG, null, null, 'eu', null],
      ]
        .flat()
        .map((text) => [text]),
    );
    engine.dropScan(id);
  });

  test('has the text of each run in its rows', async () => {
    const rows = 60_000;
    const id = engine.addScan(hosts(rows));
    const [totals] = await readRows(
      engine,
      `SELECT count(*), count(host), count(DISTINCT host), sum(value),
         sum(value) FILTER (host = 'h4'), list(value ORDER BY value) FILTER (host = '${LONG} 7')
       FROM ${engine.tableOf(id)}`,
    );
    const sum = (rows * (rows - 1)) / 2;
    expect(totals).toEqual([60_000n, 30_000n, 20_000n, sum, 7 + 8, [13, 14]]);
    engine.dropScan(id);
  });

  test('has as many rows as runs have if only their texts are read', async () => {
    const id = engine.addScan(hosts(60_000, ['host']));
    const sql = `SELECT host, count(*) FROM ${engine.tableOf(id)} WHERE host < 'h2' OR host IS NULL
      GROUP BY host ORDER BY host LIMIT 3`;
    const all = await readRows(engine, sql.replace('LIMIT 3', ''));
    expect(all.at(-1)).toEqual([null, 30_000n]);
    expect(await readRows(engine, sql)).toEqual(all.slice(0, 3));
    expect(all.reduce((total, [, count]) => total + (count as bigint), 0n)).toBeGreaterThan(
      30_000n,
    );
    engine.dropScan(id);
  });

  test('keeps every character of every text', async () => {
    const texts = [
      '',
      '\0',
      'a\0b',
      `\0${LONG}\0\0`,
      '\ud800 lone',
      'ünïcödé',
      '🦆🦆🦆',
      '🦆🦆🦆🦆',
    ];
    const dictionary = scanDictionary(texts);
    const id = engine.addScan(
      source({
        columns: [
          { name: 'run', type: 'varchar' },
          { name: 'code', type: 'varchar' },
          { name: 'text', type: 'varchar' },
        ],
        rows: texts.length,
        step: 1,
        fill(column, name, from) {
          if (name === 'run') column.fillText(dictionary, from, 0, 1);
          if (name === 'code') column.putCodes(dictionary, [from], { from: 0, until: 1, row: 0 });
          if (name === 'text') column.fillText(scanDictionary([texts[from]!]), 0, 0, 1);
        },
      }),
    );
    const whole = texts.map((text) => Buffer.from(text).toString());
    expect(await readRows(engine, `SELECT * FROM ${engine.tableOf(id)}`)).toEqual(
      whole.map((text) => [text, text, text]),
    );
    engine.dropScan(id);
  });

  test('keeps many long strings of several dictionaries, which repeat within a chunk', async () => {
    const codes = 60_000;
    const text = (code: number) => `${code}`.padEnd([3, 250, 250, 300][code % 4]!, 'é');
    // Codes repeat in adjacent rows and in others. One row in 11 is NULL.
    const codeOf = (row: number) => (row % 11 === 0 ? -1 : (row % 6 === 5 ? row - 4 : row) >> 1);
    const dictionaries = [{ text }, { text: (code: number) => text(code + 1) }];
    const id = engine.addScan(
      source({
        columns: [{ name: 'v', type: 'varchar' }],
        rows: 2 * codes,
        step: 2000,
        fill(column, _name, from, rows) {
          const all = Array.from({ length: rows }, (_, row) => codeOf(from + row));
          column.putCodes(dictionaries[0]!, all, { from: 0, until: 1000, row: 0 });
          for (let row = 1000; row < rows; row += 4) {
            column.fillText(dictionaries[1]!, all[row - 1000]!, row, row + 4);
          }
        },
      }),
    );
    const found = await readRows(engine, `SELECT v FROM ${engine.tableOf(id)}`);
    const wrong = found.findIndex(([value], row) => {
      const isFilled = row % 2000 >= 1000;
      const code = codeOf(isFilled ? row - 1000 - (row % 4) : row);
      return value !== (code < 0 ? null : text(code + Number(isFilled)));
    });
    expect([found.length, wrong]).toEqual([2 * codes, -1]);
    engine.dropScan(id);
  });

  test('takes the bytes of a dictionary that has them, without decoding', async () => {
    const rows = 70_000;
    const text = (code: number) =>
      `${code}`.padEnd([0, 12, 13, 70][code % 4]!, code % 3 ? 'x' : 'é');
    // Short strings stay in the hash table across chunks, and the long ones then overflow it.
    const codeOf = (row: number) => (row < 5000 ? (row % 9) * 4 : row % 5 === 0 ? row % 50 : row);
    const dictionary: ScanDictionary = {
      text: () => expect.unreachable(),
      utf8(code) {
        const bytes = Buffer.from(`<${text(code)}>`);
        return { bytes, from: 1, length: bytes.length - 2 };
      },
    };
    const id = engine.addScan(
      source({
        columns: [{ name: 'v', type: 'varchar' }],
        rows,
        fill(column, _name, from, count) {
          const codes = Array.from({ length: count }, (_, row) => codeOf(from + row));
          column.putCodes(dictionary, codes, { from: 0, until: count, row: 0 });
        },
      }),
    );
    const found = await readRows(engine, `SELECT v FROM ${engine.tableOf(id)}`);
    const wrong = found.findIndex(([value], row) => value !== text(codeOf(row)));
    expect([found.length, wrong]).toEqual([rows, -1]);
    engine.dropScan(id);
  });

  test('keeps texts readable in chunks held after the scan was dropped', async () => {
    const id = engine.addScan(allTypes(4096));
    const stream = await engine.run(`SELECT note, region FROM ${engine.tableOf(id)}`);
    const first = (await stream.next())!;
    while ((await stream.next()) !== null);
    engine.dropScan(id);
    const [notes, regions] = [first.column(0), first.column(1)];
    if (notes.kind !== 'varchar' || regions.kind !== 'varchar') throw new Error('not texts');
    expect(notes.text(2047)).toBe(`${LONG} 2047`);
    expect(regions.text(2046)).toBe(LONG);
  });

  test('passes on what a source throws', async () => {
    const cause = new RangeError('the tile is gone');
    const id = engine.addScan({
      columns: [{ name: 'v', type: 'integer' }],
      open: () => ({
        next() {
          throw cause;
        },
      }),
    });
    await expect(readRows(engine, `SELECT * FROM ${engine.tableOf(id)}`)).rejects.toMatchObject({
      kind: 'user',
      message: 'the tile is gone',
      cause,
    });
    engine.dropScan(id);
  });

  test('of an unknown id is an internal error', async () => {
    await expect(readRows(engine, 'SELECT * FROM tile_scan(987)')).rejects.toMatchObject({
      kind: 'internal',
      message: 'scan 987 is missing',
    });
  });

  test('can be interrupted', async () => {
    const id = engine.addScan(allTypes(1e12, undefined, 2048));
    const controller = new AbortController();
    const pending = readRows(engine, `SELECT sum(value) FROM ${engine.tableOf(id)}`, controller);
    setTimeout(() => controller.abort(), 20);
    await expect(pending).rejects.toMatchObject({ kind: 'interrupted' });
    engine.dropScan(id);
  });
});

test('a scan row by row reads the columns of the statement, and for count(*) the first', async () => {
  rowsEstimated = 0;
  const scan = allTypes(5000);
  const id = engine.addScan(scan);
  const sql = `SELECT value, small FROM ${engine.tableOf(id)} WHERE flag AND value < 2 ORDER BY 1`;
  expect(await readRows(engine, sql)).toEqual([
    [0.5, -1],
    [1.5, -3],
  ]);
  expect(new Set(scan.opened[0])).toEqual(new Set([0, 1, 3]));
  expect(await readRows(engine, `SELECT count(*) FROM ${engine.tableOf(id)}`)).toEqual([[5000n]]);
  expect(scan.opened[1]).toEqual([0]);
  engine.dropScan(id);
});

test('a scan in runs leaves out texts that the statement does not read', async () => {
  rowsEstimated = 1_000_000;
  const scan = hosts(10);
  const id = engine.addScan(scan);
  const table = engine.tableOf(id);
  expect(await readRows(engine, `SELECT sum(value) FROM ${table}`)).toEqual([[45]]);
  expect(await readRows(engine, `SELECT host, value FROM ${table} WHERE value = 3`)).toEqual([
    [null, 3],
  ]);
  expect(scan.opened).toEqual([[1], [0, 1]]);
  engine.dropScan(id);
});

test('a query is planned once', async () => {
  let binds = 0;
  const id = engine.addScan(
    Object.defineProperty(hosts(3), 'rowsEstimated', { get: () => ++binds }),
  );
  expect(await readRows(engine, `SELECT sum(value) FROM tile_scan(${id})`)).toEqual([[3]]);
  expect(binds).toBe(1);
  engine.dropScan(id);
});
