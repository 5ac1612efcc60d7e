/**
 * Joins a header of several rows into one name per column:
 *
 *   ,Inside,,Outside,            Price,Close,Close        time,flow,flow
 *   time,temp,rh,temp,rh         Ticker,AAA,BBB           ,l/s,m3/h
 *                                Date,,
 *   time, Inside_temp, …         Date, Close_AAA, …       time, flow_l/s, …
 *
 * A header whose names are complete and distinct stays as it is, unless pandas has marked it as one
 * of several levels by writing the name of the index on a row of its own.
 */
import {
  isTimeName,
  isUnits,
  isValue,
  isWidths,
  nameCount,
  plainNames,
  type SampleRow,
} from './csv-cells.ts';

export interface HeaderNames {
  readonly names: readonly string[];
  /** The lines that the names come from. */
  readonly lines: readonly number[];
}

const LEVELS_MAX = 3;
/** What pandas writes for an empty cell of a header with several levels. */
const UNNAMED = /^Unnamed: \d+_level_\d+$/;

/** `rows` are the header and the rows around it, up to the first data row. */
export function headerNames(rows: readonly SampleRow[], header: SampleRow): HeaderNames {
  const above = neighbours(rows, header, -1).filter(
    ({ cells }) => nameCount(cells.slice(1)) > 0 || header.cells[0] === '',
  );
  const below = neighbours(rows, header, 1);
  const index = below.find((row) => isIndexRow(row, header));
  if (index !== undefined) {
    const levels = [header, ...above, ...below].filter(
      ({ cells }) => cells.length === header.cells.length,
    );
    if (levels.length > 2) return joinedNames(levels);
  }
  let levels = [header];
  let best: HeaderNames = { names: plainNames(header.cells), lines: [header.line] };
  for (const row of [...above, ...below.filter((each) => !isUnits(each))]) {
    const joined = joinedNames([...levels, row]);
    if (nameCount(joined.names) <= nameCount(best.names)) continue;
    const isTitle = nameCount(row.cells.slice(1)) === 0 && !isTimeName(row.cells[0] ?? '');
    if (isTitle) continue;
    levels = [...levels, row];
    best = joined;
  }
  return below.filter(isUnits).reduce(withUnits, best);
}

/** Joins all the rows, from top to bottom. An empty cell above a name continues a merged cell. */
export function joinedNames(rows: readonly SampleRow[]): HeaderNames {
  const sorted = rows.toSorted((a, b) => a.line - b.line);
  const levels = sorted.map(({ cells }) =>
    plainNames(cells).map((cell) => (UNNAMED.test(cell) ? '' : cell)),
  );
  const width = Math.max(...levels.map(({ length }) => length));
  const groups = levels.map(() => '');
  const names = Array.from({ length: width }, (_, at) => {
    const own = levels.map((cells) => cells[at] ?? '');
    const last = own.findLastIndex((cell) => cell !== '');
    // The first cell of an upper level labels that level, as `Ticker` does.
    if (at === 0 && isTimeName(own[last] ?? '')) return own[last]!;
    for (const [level, cell] of own.entries()) {
      if (cell !== '') groups.fill('', level)[level] = cell;
    }
    const name = [...new Set(groups.slice(0, last + 1))].filter((cell) => cell !== '').join('_');
    // A cell without a name below it is no group.
    groups.fill('', Math.max(last, 0));
    return name;
  });
  return { names, lines: sorted.map(({ line }) => line) };
}

/** Appends the unit to each name that several columns share. */
function withUnits(header: HeaderNames, { line, cells: units }: SampleRow): HeaderNames {
  let previous = '';
  const filled = header.names.map((name, at) => {
    if (name !== '' || !units[at]) previous = name;
    return previous;
  });
  const counts = new Map<string, number>();
  for (const name of filled) counts.set(name, (counts.get(name) ?? 0) + 1);
  const names = filled.map((name, at) =>
    name !== '' && units[at] && counts.get(name)! > 1 ? `${name}_${units[at]}` : name,
  );
  if (nameCount(names) <= nameCount(header.names)) return header;
  return { names, lines: [...header.lines, line] };
}

/** The rows without values that adjoin the header in one direction, nearest first. */
function neighbours(
  rows: readonly SampleRow[],
  header: SampleRow,
  step: 1 | -1,
): readonly SampleRow[] {
  const found: SampleRow[] = [];
  for (let distance = 1; distance <= LEVELS_MAX; distance++) {
    const row = rows.find(({ line }) => line === header.line + step * distance);
    if (row === undefined || isWidths(row) || /^#/.test(row.cells[0] ?? '')) break;
    // The lower levels may be numbers, such as depths, but rows above with numbers are metadata.
    if (step < 0 && (row.cells.some(isValue) || row.cells.length !== header.cells.length)) break;
    if (step > 0 && row.cells.length < header.cells.length - 1) break;
    found.push(row);
  }
  return found;
}

function isIndexRow({ cells }: SampleRow, header: SampleRow): boolean {
  const isAlone = cells[0] !== '' && nameCount(cells.slice(1)) === 0;
  return isAlone && cells.length === header.cells.length && !header.cells.some(isTimeName);
}
