/**
 * Writes random tables as files in the ways of programs and people, and reads them back: the same
 * records have to come of them, or a question. TESSERA_TABLES is how many tables are written.
 */
import { expect, test } from 'vitest';
import { testSetting } from '../../../test/harness/environment.ts';
import { readTable } from '../../../test/support/components/read-table.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { testSeed } from '../../../test/support/test-seed.ts';
import { csvLine } from '../../codecs/text/row-text.ts';
import type { Random } from '../../host/random.ts';

const TABLES = Number(testSetting('TESSERA_TABLES') ?? 150);

class Choice {
  readonly #random: Random;
  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }
  /** A number from 0 to below 1. */
  next(): number {
    return this.#random.integer(2 ** 32) / 2 ** 32;
  }
  below(most: number): number {
    return this.#random.integer(most);
  }
  of<T>(items: readonly T[]): T {
    return items[this.below(items.length)]!;
  }
}

interface Row {
  /** Milliseconds since 1970, as UTC. */
  readonly time: number;
  readonly site: string;
  readonly celsius: number | undefined;
  readonly count: number;
  readonly isOn: boolean;
}

function randomRows(choice: Choice): readonly Row[] {
  const stepMs = choice.of([1, 10, 15, 60, 24 * 60]) * 60_000;
  const begin = Date.UTC(2026, choice.below(12), 1 + choice.below(28), choice.below(24));
  const sites = ['Köln', 'a b', 'O\'Hara, "West"', 'plant 7', 'x;y'].slice(0, 1 + choice.below(5));
  const rows: Row[] = [];
  for (let at = 0; at < 2 + choice.below(60); at++) {
    for (const site of sites) {
      const celsius =
        choice.below(20) === 0 ? undefined : Math.round(choice.next() * 8000 - 2000) / 100;
      const count = choice.below(choice.of([10, 100_000]));
      rows.push({ time: begin + at * stepMs, site, celsius, count, isOn: choice.below(2) === 0 });
    }
  }
  return rows;
}

interface Clock {
  readonly [part: string]: string;
}

function partsOf(time: number): Clock {
  const [year = '', month = '', day = '', hour = '', minute = '', second = ''] =
    new Date(time).toISOString().match(/\d+/g) ?? [];
  const half = Number(hour) < 12 ? 'AM' : 'PM';
  return { year, month, day, hour, minute, second, half, hour12: String(Number(hour) % 12 || 12) };
}

type WriteTime = (parts: Clock, time: number) => readonly string[];

/** Names and cells of the times, in the ways of programs. */
const TIMES: Readonly<Record<string, readonly [readonly string[], WriteTime]>> = {
  iso: [['time'], (_, time) => [new Date(time).toISOString()]],
  postgresql: [
    ['created_at'],
    (p) => [`${p['year']}-${p['month']}-${p['day']} ${p['hour']}:${p['minute']}:${p['second']}+00`],
  ],
  spark: [['timestamp'], (_, time) => [new Date(time).toISOString().replace('Z', '+00:00')]],
  german: [
    ['Datum'],
    (p) => [`${p['day']}.${p['month']}.${p['year']} ${p['hour']}:${p['minute']}`],
  ],
  american: [
    ['Date Time'],
    (p) => [
      `${Number(p['month'])}/${Number(p['day'])}/${p['year']} ${p['hour12']}:${p['minute']} ${p['half']}`,
    ],
  ],
  british: [
    ['Time (UTC)'],
    (p) => [`${p['day']}/${p['month']}/${p['year']} ${p['hour']}:${p['minute']}`],
  ],
  'ahead of UTC': [
    ['time (UTC+2)'],
    (_, time) => [new Date(time + 7_200_000).toISOString().slice(0, 19).replace('T', ' ')],
  ],
  seconds: [['ts'], (_, time) => [String(time / 1000)]],
  milliseconds: [['time'], (_, time) => [String(time)]],
  nanoseconds: [['time'], (_, time) => [`${time}000000`]],
  excel: [['Zeit'], (_, time) => [String(time / 86_400_000 + 25_569)]],
  digits: [
    ['MESS_DATUM'],
    (p) => [`${p['year']}${p['month']}${p['day']}${p['hour']}${p['minute']}`],
  ],
  'date and clock': [
    ['Date', 'Time'],
    (p) => [`${p['year']}-${p['month']}-${p['day']}`, `${p['hour']}:${p['minute']}`],
  ],
  'date and digits': [
    ['Date', 'Time'],
    (p) => [`${p['year']}${p['month']}${p['day']}`, `${p['hour']}${p['minute']}`],
  ],
  'date and french clock': [
    ['Date', 'Heure'],
    (p) => [`${p['day']}/${p['month']}/${p['year']}`, `${p['hour']}h${p['minute']}`],
  ],
  'date and part of the day': [
    ['Date', 'Time'],
    (p, time) => [
      `${p['year']}-${p['month']}-${p['day']}`,
      String((time % 86_400_000) / 86_400_000),
    ],
  ],
  parts: [
    ['year', 'month', 'day', 'hour', 'minute'],
    (p) => ['year', 'month', 'day', 'hour', 'minute'].map((name) => String(Number(p[name]))),
  ],
};

interface Way {
  readonly separator: string;
  readonly decimal: string;
  readonly group: string;
  readonly missing: string;
  readonly words: readonly [string, string];
  readonly times: string;
  readonly above: string;
  readonly below: string;
  readonly encoding: 'utf8' | 'utf16le' | 'latin1';
  readonly mark: boolean;
  readonly lineEnd: string;
}

function randomWay(choice: Choice): Way {
  const [separator, decimal, group] = choice.of([
    ...([
      [',', '.', ''],
      [',', '.', ','],
      [';', ',', ''],
      [';', ',', '.'],
    ] as const),
    ...([
      ['\t', '.', ''],
      ['\t', ',', ''],
      ['|', '.', ''],
    ] as const),
  ]);
  return {
    separator,
    decimal,
    group,
    missing: choice.of(['', 'NA', 'NaN', 'NULL', '\\N', '-999', 'unavailable', '-']),
    words: choice.of([
      ['true', 'false'],
      ['TRUE', 'FALSE'],
      ['True', 'False'],
      ['wahr', 'falsch'],
    ]),
    times: choice.of(Object.keys(TIMES)),
    above: choice.of(['', 'Report', 'logger', 'comment', 'sep']),
    below: choice.of(['', 'total', 'count']),
    encoding: choice.of(['utf8', 'utf8', 'utf16le', 'latin1']),
    mark: choice.below(3) === 0,
    lineEnd: choice.of(['\n', '\r\n']),
  };
}

function numberText(value: number | undefined, way: Way): string {
  if (value === undefined) return way.missing;
  const [whole = '', fraction] = String(value).split('.');
  const grouped = whole.replace(/(?<=\d)(?=(\d{3})+$)/g, way.group);
  return fraction === undefined ? grouped : `${grouped}${way.decimal}${fraction}`;
}

function fileOf(rows: readonly Row[], way: Way): Uint8Array {
  const { separator } = way;
  const field = (cell: string) =>
    cell.includes(separator) || /["\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell;
  const line = (cells: readonly string[]) =>
    separator === ',' ? csvLine(cells).trimEnd() : cells.map(field).join(separator);
  const [names, write] = TIMES[way.times]!;
  const table = rows.map((row) => [
    ...write(partsOf(row.time), row.time),
    row.site,
    numberText(row.celsius, way),
    numberText(row.count, way),
    way.words[row.isOn ? 0 : 1],
  ]);
  const above = {
    '': [],
    Report: ['Report of plant 7', ''],
    comment: ['# exported by hand'],
    logger: [line(['TOA5', 'Weir', 'CR1000', '40213']), line(['Interval', '60'])],
    sep: [`sep=${separator}`],
  }[way.above];
  const below = {
    '': [],
    count: [`(${rows.length} rows)`],
    total: [line(['Total', ...names.slice(1).map(() => ''), '', '1', '2', ''])],
  }[way.below];
  const head = line([...names, 'site', 'celsius', 'count', 'on']);
  const text = [...(above ?? []), head, ...table.map(line), ...(below ?? []), ''].join(way.lineEnd);
  const hasMark = way.mark && way.encoding !== 'latin1';
  return Buffer.from(hasMark ? `\uFEFF${text}` : text, way.encoding);
}

/** What a row has to become, without the order of its values. */
function expected({ time, site, celsius, count, isOn }: Row): string {
  const values = [`count=${count}`, `on=${isOn}`];
  if (celsius !== undefined) values.push(`celsius=${celsius}`);
  return [`${time}000000`, site, ...values.sort()].join(' ');
}

test(`${TABLES} tables are read as they were written, or are a question`, () => {
  let questionCount = 0;
  for (let table = 0; table < TABLES; table++) {
    const choice = new Choice(testSeed * 1_000_000 + table);
    const rows = randomRows(choice);
    const way = randomWay(choice);
    const { guess, records } = readTable(fileOf(rows, way));
    if ('questions' in guess) {
      questionCount++;
      continue;
    }
    const found = records.map((record) => {
      if (typeof record === 'string') return record;
      const values = record.MeasureValues?.map(({ Name, Value }) => {
        return Name === 'site' ? '' : `${Name}=${Name === 'celsius' ? Number(Value) : Value}`;
      });
      const dimension = record.Dimensions.find(({ Name }) => Name === 'site')?.Value;
      const site =
        dimension ?? record.MeasureValues?.find(({ Name }) => Name === 'site')?.Value ?? '';
      return [record.Time, site, ...(values ?? []).filter((value) => value !== '').sort()].join(
        ' ',
      );
    });
    const expectedRows = rows.map(expected);
    const first = expectedRows.findIndex((row, at) => row !== found[at]);
    const context = `table ${table}, row ${first} of ${expectedRows.length}: ${JSON.stringify(way)}`;
    // One row says enough of a table that is read in another way.
    expect(found[first], context).toBe(expectedRows[first]);
    expect(found, context).toHaveLength(expectedRows.length);
  }
  // Most files leave nothing open.
  expect(questionCount).toBeLessThan(TABLES / 3);
});
