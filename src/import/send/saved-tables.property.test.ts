/**
 * Draws tables of every kind, with words, blanks and dates in any row, saves them as people do, and
 * imports them. Each row is stored as it was or rejected, or else the whole file is refused. If the
 * refusal offers readings of the file's lines, one of them gives the table.
 */
import { expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { storeOf } from '../../../test/support/inputs/packed-files.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { testSeed } from '../../../test/support/test-seed.ts';
import { recordsOf } from '../../codecs/columns/column-reader.ts';
import type { Random } from '../../host/random.ts';
import {
  AmbiguousLines,
  openSources,
  type SourceHints,
  surveyFiles,
  surveyMapping,
} from './api.ts';
import { importBatches } from './batches.ts';

type Cells = readonly string[];

interface Column {
  readonly name: string;
  readonly unit: string;
  readonly cell: (row: number) => string;
}

interface Table {
  readonly columns: readonly Column[];
  readonly rows: readonly Cells[];
  /** The key of a list. Other tables have the column `time`. */
  readonly key: string | undefined;
}

const WORDS = ['ERR', 'on', 'off', 'pending', 'timeout', 'yes', 'spare', 'max'];
const PLACES = ['North', 'Hall 2', 'Day room', 'York', 'A', 'total', 'Köln, Süd'];
const TITLES: readonly Cells[] = [
  ['Export of plant 7'],
  ['# written by hand'],
  ['Station', '7'],
  ['Exported', '2026-12-19 08:00'],
  ['Plant 7', 'first floor'],
  ['Date', '2026-12-19'],
  ['Time', '09:00:00'],
  ['2026-12-19 08:00', '40213'],
  ['52.1', '7.3', '61'],
  ['kw = power (mean', 'of one minute)', 'or 0'],
  [],
];

function pick<T>(random: Random, all: readonly T[]): T {
  return all[random.integer(all.length)]!;
}

function drawTable(random: Random): Table {
  const oneIn = (n: number) => random.integer(n) === 0;
  const isList = oneIn(2);
  const blanks = pick(random, [2, 5, 1000]);
  const words = pick(random, [6, 30, 1000]);
  // The first rows are the ones that a header can be confused with.
  const untidy = (plain: (row: number) => string) => (row: number) => {
    if (oneIn(row < 2 ? Math.min(3, blanks) : blanks)) return '';
    return oneIn(row < 2 ? Math.min(3, words) : words) ? pick(random, WORDS) : plain(row);
  };
  const day = () => `20${10 + random.integer(15)}-0${1 + random.integer(9)}-1${random.integer(9)}`;
  const optional: readonly Column[] = [
    { name: 'site', unit: '', cell: () => (oneIn(25) ? '101' : pick(random, PLACES)) },
    { name: 'kw', unit: 'kW', cell: untidy(() => `${1 + random.integer(90)}.5`) },
    { name: 'parts', unit: 'pcs', cell: untidy(() => String(random.integer(900))) },
    { name: pick(random, ['installed', 'date']), unit: '', cell: untidy(day) },
    { name: 'note', unit: '', cell: untidy(() => pick(random, PLACES)) },
  ];
  const others = optional.filter(() => oneIn(2));
  const key = pick(random, [(row: number) => `gw-${row}`, (row: number) => `${row + 1}`]);
  const first: Column = isList
    ? { name: 'device', unit: '', cell: (row) => (row === 3 && oneIn(5) ? 'max' : key(row)) }
    : { name: 'time', unit: '', cell: (row) => new Date(1.79e12 + row * 60_000).toISOString() };
  const rest = others.length > 0 ? others : [pick(random, optional)];
  const columns = rest.toSpliced(oneIn(4) ? 1 : 0, 0, first);
  const length = pick(random, [1, 2, 3, 6, 12, 90]);
  const rows = Array.from({ length }, (_, row) => columns.map(({ cell }) => cell(row)));
  return { columns, rows, key: isList ? 'device' : undefined };
}

/** Returns the text of the file, the line of each row, and whether it has rows of two sensors. */
function save(random: Random, { columns, rows, key }: Table) {
  const oneIn = (n: number) => random.integer(n) === 0;
  const separator = pick(random, [',', ';', '\t', '|']);
  const [isPadded, isQuoted] = [oneIn(2), oneIn(5)];
  const titles = TITLES.filter(() => oneIn(10)).map((cells) =>
    isPadded ? columns.map((_, at) => cells[at] ?? '') : cells,
  );
  // Below a column that has no number, a unit is a value like any other.
  const units = columns.map(({ unit }, at) =>
    rows.every((row) => /^[\d.]+$/.test(row[at]!)) ? unit : '',
  );
  const names = columns.map(({ name }) => name);
  // R begins each row with its name, and gives that column no heading.
  const hasRowNames = oneIn(8);
  const header = oneIn(3) && !hasRowNames ? [names, units] : [names];
  // In a list, the title of a block would be a row like any other.
  const hasBlocks = key === undefined && oneIn(2);
  const title = (sensor: string) => (hasBlocks ? [['Sensor', sensor]] : []);
  const lines: Cells[] = [...titles, ...(oneIn(4) ? title('freezer') : []), ...header];
  const sensor = pick(random, ['freezer', 'oven']);
  const repeatsAt = oneIn(6) ? 1 + random.integer(rows.length) : -1;
  const rowLines = rows.map((row, at) => {
    if (at === repeatsAt) lines.push(...title(sensor), ...header);
    if (oneIn(15)) lines.push([]);
    return lines.push(hasRowNames ? [String(at + 1), ...row] : row);
  });
  const field = (cell: string) =>
    isQuoted || hasRowNames || cell.includes(separator) ? `"${cell}"` : cell;
  const end = pick(random, ['\n', '\r\n']);
  const text = lines.map((cells) => cells.map(field).join(separator) + end).join('');
  const isMixed = hasBlocks && sensor === 'oven' && repeatsAt >= 0 && repeatsAt < rows.length;
  return { text, rowLines, isMixed };
}

/** Resolves with undefined if the import asks about a column. */
async function imported(text: string, key: string | undefined, lineHints: SourceHints) {
  const store = storeOf(Buffer.from(text));
  const sourceHints = { isList: key !== undefined, ...lineHints };
  const survey = await surveyFiles(store, await openSources(store, { path: 'a.csv' }, sourceHints));
  const dimensions = key === undefined ? {} : { [key]: key };
  const hints = { time: {}, dimensions, measures: {}, skipped: [], isLookup: key !== undefined };
  const guess = surveyMapping(survey, { table: [], measureName: 'm', hints });
  if (guess === undefined || 'questions' in guess) return undefined;
  const rejected = new Set<number>();
  const stored: Record<string, string>[] = [];
  const mapping = { ...guess.mapping, keepsEmpty: true };
  for await (const batch of importBatches(store, { ...survey, mapping })) {
    for (const { source } of batch.faults) rejected.add(source.line);
    const records = await Promise.all(batch.columns.map(({ bytes }) => recordsOf(bytes)));
    for (const { Time, Dimensions, MeasureValues = [] } of records.flat()) {
      const values = [...Dimensions, ...MeasureValues].filter(
        ({ Name }) => !/^_|^column_1$/.test(Name),
      );
      const row = Object.fromEntries(values.map(({ Name, Value }) => [Name, Value]));
      // The server rejects a row that lacks its key.
      if (key !== undefined && !(key in row)) rejected.add(0);
      else stored.push(key === undefined ? { ...row, time: Time } : row);
    }
  }
  return { stored, rejected };
}

/** Dates are stored as nanoseconds, unless most cells of their column are words. */
function textOf(row: Record<string, string>): string {
  const plain = (cell: string) => (/^\d{4}-/.test(cell) ? `${Date.parse(cell)}000000` : cell);
  const filled = Object.entries(row).filter(([, cell]) => cell !== '');
  return filled
    .map(([name, cell]) => `${name}=${/^[\d.]{1,9}$/.test(cell) ? Number(cell) : plain(cell)}`)
    .sort()
    .join();
}

type Outcome = 'equal' | 'rejected rows' | 'asked' | `wrong: ${string}`;

async function outcomeOf(
  table: Table,
  file: ReturnType<typeof save>,
  hints: SourceHints,
): Promise<Outcome> {
  let found: Awaited<ReturnType<typeof imported>>;
  try {
    found = await imported(file.text, table.key, hints);
  } catch (error) {
    if ((error as Error).name === 'FileError') return 'asked';
    if (!(error instanceof AmbiguousLines)) throw error;
    if (error.readings.length === 0) return 'asked';
    for (const reading of error.readings) {
      const outcome = await outcomeOf(table, file, { ...hints, ...reading.hints });
      if (!outcome.startsWith('wrong')) return 'asked';
    }
    return `wrong: no reading works of ${error.message}`;
  }
  if (found === undefined) return 'asked';
  const { stored, rejected } = found;
  if (file.isMixed && hints.rowLines === undefined && rejected.size === 0) return 'wrong: mixed';
  const expected = table.rows
    .filter((_, at) => !rejected.has(file.rowLines[at]!))
    .map((row) =>
      textOf(Object.fromEntries(table.columns.map(({ name }, at) => [name, row[at]!]))),
    );
  const [left, right] = [stored.map(textOf).sort().join('\n'), expected.sort().join('\n')];
  if (left !== right) return `wrong: stored\n${left.slice(0, 400)}`;
  return rejected.size === 0 ? 'equal' : 'rejected rows';
}

test('a saved table is imported as it is, or refused', { timeout: 600_000 }, async () => {
  const count = scaled(2000);
  const wrong: string[] = [];
  let [equal, asked] = [0, 0];
  for (let seed = testSeed * count; seed < (testSeed + 1) * count; seed++) {
    const random = seededRandom(seed);
    const table = drawTable(random);
    const file = save(random, table);
    // The console does not know the key while it reads the file.
    const names = table.key !== undefined && random.integer(2) === 0 ? [table.key] : [];
    const outcome = await outcomeOf(table, file, { names });
    if (outcome === 'equal') equal++;
    if (outcome === 'asked') asked++;
    if (outcome.startsWith('wrong'))
      wrong.push(`seed ${seed}\n${file.text.slice(0, 500)}${outcome}`);
  }
  expect(wrong.slice(0, 12).join('\n\n'), `${wrong.length} tables`).toBe('');
  console.log(`${count} saved tables: ${equal} equal, ${asked} stopped`);
  // An import that refused everything would pass otherwise.
  expect(equal).toBeGreaterThan(count / 2);
});
