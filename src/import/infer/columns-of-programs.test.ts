/** What spreadsheets, pandas and R make of the columns of a table when they save it. */
import { expect, test } from 'vitest';
import { ColumnProfile } from './column-profile.ts';
import { type Guess, guessMapping, type MappingHints } from './guess-mapping.ts';

const HINTS: MappingHints = { time: {}, dimensions: {}, measures: {}, skipped: [] };

/** Guesses what becomes of a column beside times, hosts and a measure. */
function guessOf(
  name: string,
  cells: readonly string[],
  hints: Partial<MappingHints> = {},
  table: Parameters<typeof guessMapping>[0]['table'] = [],
): Guess {
  const column = (own: string, cell: (at: number) => string) => {
    const profile = new ColumnProfile();
    for (const at of cells.keys()) profile.add(cell(at), at + 2);
    return { name: own, profile };
  };
  const columns = [
    column(name, (at) => cells[at] ?? ''),
    column('time', (at) => `2026-12-18 ${String(at % 24).padStart(2, '0')}:00:${10 + (at % 50)}`),
    column('host', (at) => `host-${at % 2}`),
    column('load', (at) => `${at}.5`),
  ];
  const from = { columns, separator: ',', table, measureName: 'm' };
  return guessMapping({ ...from, hints: { ...HINTS, ...hints } });
}

const mapped = (guess: Guess) => ('mapping' in guess ? guess.mapping : guess.questions);
const numbers = (count: number) => Array.from({ length: count }, (_, at) => String(at));

test('ids rounded by a spreadsheet prompt a question, because distinct ids would collide', () => {
  const cut = ['1.2E+12', '1001', '1.2E+12'];
  const question = {
    about: 'place',
    column: 'device_id',
    place: { line: 2, text: '1.2E+12' },
    choices: ['dimension', 'left out'],
  };
  expect(mapped(guessOf('device_id', cut))).toMatchObject([question]);
  const known = [{ name: 'device_id', isDimension: true, type: 'varchar' }] as const;
  expect(mapped(guessOf('device_id', cut, {}, known))).toMatchObject([question]);
  const hints = { dimensions: { device_id: 'device_id' } };
  expect(mapped(guessOf('device_id', cut, hints))).toMatchObject({
    dimensions: { device_id: 'device_id', host: 'host' },
  });
  expect(mapped(guessOf('device_id', cut, { skipped: ['device_id'] }))).toMatchObject({
    dimensions: { host: 'host' },
  });
});

test('numbers with an exponent that measure something stay numbers', () => {
  expect(mapped(guessOf('bytes', ['1.2E+12', '1001', '3.5E+11']))).toMatchObject({
    measures: { bytes: { column: 'bytes', type: 'bigint' } },
  });
});

test('numeric ids are normalised regardless of their notation', () => {
  for (const ids of [
    ['99999', '1e+05', '99999'],
    ['1.200000000001E+12', '1200000000002', '1200000000002'],
    ['1001.0', '1002.0', '1001.0'],
  ]) {
    expect(mapped(guessOf('device_id', ids))).toMatchObject({
      dimensions: { device_id: { column: 'device_id', type: 'bigint' } },
    });
  }
});

test('the unnamed index column of pandas and R is skipped', () => {
  const several = [...numbers(20), ...numbers(20)];
  const some = ['3', '7', '4', '19'];
  for (const cells of [numbers(3), numbers(100), several, some]) {
    for (const name of ['column_1', 'Unnamed: 0', '__index_level_0__']) {
      expect(mapped(guessOf(name, cells))).toMatchObject({
        dimensions: { host: 'host' },
        measures: { load: { column: 'load', type: 'double' } },
      });
    }
  }
});

test('other unnamed columns are kept, as is an index column that the user requests', () => {
  const measured = { measures: { column_1: { column: 'column_1' } } };
  expect(mapped(guessOf('column_1', ['20', '20', '21', '21']))).toMatchObject(measured);
  expect(mapped(guessOf('column_1', ['0.5', '1.5', '2.5']))).toMatchObject(measured);
  const hints = { measures: { column_1: undefined } };
  expect(mapped(guessOf('column_1', numbers(3), hints))).toMatchObject(measured);
  expect(mapped(guessOf('count', numbers(3)))).toMatchObject({ measures: { count: {} } });
});
