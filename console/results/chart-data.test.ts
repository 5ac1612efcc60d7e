import { describe, expect, test } from 'vitest';
import { linesOf } from './chart-data.ts';
import { type ChartOptions, panelsOf, shownLines } from './chart-panels.ts';
import { ResultRows } from './rows.ts';

type Row = readonly (string | number | null)[];

function result(columns: Readonly<Record<string, string>>, rows: readonly Row[]): ResultRows {
  const result = new ResultRows();
  result.append({
    QueryId: 'Q',
    ColumnInfo: Object.entries(columns).map(([Name, ScalarType]) => ({
      Name,
      Type: { ScalarType },
    })),
    Rows: rows.map((row) => ({
      Data: row.map((cell) => (cell === null ? { NullValue: true } : { ScalarValue: `${cell}` })),
    })),
  });
  return result;
}

/** The labels of the lines in each panel. */
function labels(rows: ResultRows, options: ChartOptions = {}, comments = {}) {
  const panels = panelsOf(linesOf(rows) ?? [], options, new Map(Object.entries(comments)));
  return panels.map(({ lines }) => lines.map(({ label }) => label));
}

const timeAt = (seconds: number) =>
  new Date(seconds * 1000).toISOString().slice(0, 23).replace('T', ' ');
const [T0, T1, T2] = [timeAt(0), timeAt(60.5), timeAt(120)];
const HOSTS = { t: 'TIMESTAMP', host: 'VARCHAR', cpu: 'DOUBLE' };

describe('lines', () => {
  test('each host gets a line with its own times, in ascending order', () => {
    const rows = result(HOSTS, [
      [T2, 'a', 2.5],
      [T1, 'a', null],
      [T1, 'b', 3],
      [T0, 'a', 1.5],
    ]);
    expect(linesOf(rows)).toMatchObject([
      { texts: ['a'], measure: 'cpu', times: [0, 120], values: [1.5, 2.5], segments: [[0, 2]] },
      { texts: ['b'], measure: 'cpu', times: [60.5], values: [3] },
    ]);
  });

  test('values at the same time become a band instead of replacing each other', () => {
    const rows = result({ t: 'TIMESTAMP', v: 'DOUBLE' }, [
      [T0, 85],
      [T0, 15],
      [T0, 20],
      [T1, 20],
    ]);
    expect(linesOf(rows)).toMatchObject([{ values: [40, 20], lows: [15, 20], highs: [85, 20] }]);
  });

  test('the minimum and maximum of a bin are the band of its line', () => {
    const rows = result({ t: 'TIMESTAMP', v: 'DOUBLE', v__min: 'DOUBLE', v__max: 'DOUBLE' }, [
      [T1, 21, 19, 85],
      [T0, 20, null, 22],
    ]);
    expect(linesOf(rows)).toMatchObject([{ values: [20, 21], lows: [20, 19], highs: [22, 85] }]);
  });

  test('a result without times, or with a single timestamp, has no chart', () => {
    expect(linesOf(result({ n: 'BIGINT' }, [[1], [2]]))).toBeUndefined();
    expect(linesOf(result({ t: 'TIMESTAMP', n: 'BIGINT' }, [[T0, 2]]))).toBeUndefined();
  });

  test('lines with disjoint timestamps keep all their points, and store no others', () => {
    const rows = Array.from({ length: 12_000 }, (_, at) => [timeAt(at), `host ${at % 60}`, 1.5]);
    const lines = linesOf(result(HOSTS, rows)) ?? [];
    expect(lines.map(({ times }) => times.length)).toEqual(Array(60).fill(200));
  });
});

describe('panels', () => {
  const measured = (...names: string[]) =>
    result(
      {
        t: 'TIMESTAMP',
        measure_name: 'VARCHAR',
        ...Object.fromEntries(names.map((name) => [name, 'DOUBLE'])),
      },
      [T0, T1].map((time) => [time, 'humidity_log', ...names.map(() => 1)]),
    );

  test('measures share a panel only if they are known to have the same unit', () => {
    const rows = measured('in_celsius', 'co2_ppm', 'out_celsius', 'flow', 'level');
    expect(labels(rows)).toEqual([['in_celsius', 'out_celsius'], ['co2_ppm'], ['flow'], ['level']]);
    expect(labels(rows, {}, { flow: 'in ppm' })[1]).toEqual(['co2_ppm', 'flow']);
    expect(labels(rows, { isStacked: true })[2]).toEqual(['flow', 'level']);
    expect(labels(rows, { isCombined: true })).toHaveLength(1);
  });

  test('single-measure records get a panel for each measure name', () => {
    const rows = result(
      { t: 'TIMESTAMP', measure_name: 'VARCHAR', 'measure_value::double': 'DOUBLE' },
      [T0, T1].flatMap((time) => ['flow', 'a_pct', 'b_pct'].map((name) => [time, name, 1])),
    );
    expect(labels(rows)).toEqual([['flow'], ['a_pct', 'b_pct']]);
  });

  test('labels contain only what distinguishes the lines, and a line without values is omitted', () => {
    const types = { region: 'VARCHAR', ...HOSTS, load: 'BIGINT' };
    const rows = result(types, [
      ['east', T0, 'a', 1, 2],
      ['east', T1, 'b', 1, null],
      ['east', T1, 'a', 1, 2],
    ]);
    expect(labels(rows)).toEqual([['a', 'b'], ['load']]);
    expect(labels(rows, { isCombined: true })).toEqual([['a · cpu', 'a · load', 'b · cpu']]);
  });
});

describe('of 40 sensors with different baselines', () => {
  /** Returns the lines, with the values of s15 at minutes 40 to 59 replaced. */
  function sensors(replaced: (minute: number) => number | null) {
    const rows = Array.from({ length: 4000 }, (_, at) => {
      const [minute, sensor] = [Math.floor(at / 40), at % 40];
      const isOdd = sensor === 15 && minute >= 40 && minute < 60;
      return [timeAt(minute * 60), `s${sensor}`, isOdd ? replaced(minute) : 10 + sensor];
    });
    return panelsOf(linesOf(result(HOSTS, rows)) ?? [], {})[0]?.lines ?? [];
  }
  const names = (lines: readonly { label: string }[]) => lines.map(({ label }) => label);

  test.each([
    ['spikes above all others', (minute: number) => (minute === 50 ? 85 : 25)],
    ['drops below all others', (minute: number) => (minute === 50 ? 0 : 25)],
    ['jumps within the range of the others', (minute: number) => (minute === 50 ? 35 : 25)],
    ['has an outage', () => null],
  ])('the one that %s is highlighted, and none is left out', (_, replaced) => {
    const { highlighted, faint } = shownLines(sensors(replaced), '', new Set());
    expect(names(highlighted)).toContain('s15');
    expect([highlighted.length, faint.length]).toEqual([10, 30]);
  });

  test('a search or a pick hides the others', () => {
    const lines = sensors(() => 25);
    const found = shownLines(lines, 'S22', new Set());
    expect([names(found.highlighted), found.faint]).toEqual([['s22'], []]);
    const picked = shownLines(lines, '', new Set(['s22']));
    expect([names(picked.highlighted), picked.faint]).toEqual([['s22'], []]);
    expect(names(picked.listed)).toContain('s22');
  });
});
