/**
 * Describes the table among the first lines of a CSV file, once they are split into cells: its
 * header (csv-header.ts), the names of its columns, and its first row.
 */
import { distinctNames } from '../../codecs/text/api.ts';
import { isMissing } from '../infer/column-profile.ts';
import { AmbiguousLines } from './ambiguous-lines.ts';
import { isValue, plainNames, type SampleRow, timeNameAt, withoutMarkers } from './csv-cells.ts';
import { findHeader, firstRow, sharesNames } from './csv-header.ts';
import type { CsvHints, CsvLayout } from './csv-layout.ts';
import { headerNames, joinedNames } from './csv-names.ts';
import { firstTable, longestRun, typicalKinds, untilOtherWidth } from './csv-shape.ts';
import { findTimeSlots } from './csv-wide.ts';
import {
  alignedNames,
  type Body,
  hasWidthOf,
  isShifted,
  offsetOf,
  unequalWidths,
  withWholeTimes,
} from './csv-widths.ts';
import { statedZone } from './csv-zone.ts';

export type TableLayout = Omit<CsvLayout, 'separator' | 'quote'>;

/**
 * Returns the layout of the table. Throws AmbiguousLines if it is unclear which line is the header
 * or which table is meant, or if the header and the rows differ in width without an explanation.
 */
export function layoutOf(
  lines: readonly SampleRow[],
  hints: CsvHints,
  isBlanks: boolean,
): TableLayout {
  const table = tableOf(lines, hints);
  if (table === undefined) return { columns: [], headerLine: 0 };
  const { header, body, firstLine = header.line + 1 } = table;
  if (hasWidthOf(header, body)) return describe(table, hints);
  if (isBlanks) {
    const whole = lines.map((row) => ({ ...row, cells: withWholeTimes(row.cells) }));
    const joined = tableOf(whole, hints);
    if (
      joined &&
      joined.body.width < body.width &&
      joined.header.cells.length === joined.body.width
    )
      return { ...describe(joined, hints), joinsTimes: true };
  }
  const isShort = header.cells.length > body.width && !isShifted(header, body);
  if (isShort && hints.hasShortRows) return describe(table, hints);
  throw unequalWidths(header, body, { firstLine, isBlanks });
}

type FoundTable = NonNullable<ReturnType<typeof tableOf>>;

/** Finds the header and the rows below it. The names of the header line up with the columns. */
function tableOf(lines: readonly SampleRow[], hints: CsvHints) {
  const { headerLines = [], rowLines, names = [], missing } = hints;
  const [from = 0, until = 0] = headerLines;
  const [firstLine, lastLine = Number.POSITIVE_INFINITY] = rowLines ?? [];
  const stated = lines.filter(({ line }) => from <= line && line <= lastLine);
  const upper = firstTable(until > 0 && !rowLines ? untilOtherWidth(stated) : stated);
  // Later tables do not decide the layout, unless the user has said that the rows are there.
  const own = (upper.at(-1)?.line ?? 0) < (firstLine ?? 0) ? stated : upper;
  const rows = own.map((row) => ({ ...row, cells: withoutMarkers(row.cells, missing) }));
  const bodyBelow = (above: number): Body => {
    const below = rows.filter(({ line }) => line > above);
    const { width } = longestRun(below.length > 0 ? below : rows, rows.at(-below.length - 1));
    return { rows, width, kinds: typicalKinds(rows, width) };
  };
  const line =
    until > 0
      ? rows.findLast((row) => row.line <= until)?.line
      : findHeader(bodyBelow(0), { firstLine, names });
  const written = own.find((row) => row.line === line);
  if (written === undefined) return undefined;
  if (until === 0 && !rowLines) checkOtherTables(written, own, stated.slice(own.length));
  // In a short file, the header and its titles may have been the longest run.
  const body = bodyBelow(written.line);
  const offset = offsetOf(written, body);
  const header = { ...written, cells: alignedNames(written.cells, offset) };
  const first =
    firstLine === undefined
      ? firstRow(header.line, body)
      : rows.find((row) => row.line > header.line && row.line >= firstLine);
  const top = lines
    .filter((row) => row.line < (first?.line ?? header.line + 1))
    .map((row) => (row.line === header.line ? header : row));
  const data = rows.filter((row) => first !== undefined && row.line >= first.line);
  return { header, offset, top, firstLine: first?.line, body: { ...body, rows: data } };
}

/** Asks which table is meant if a longer one with other names follows the first. */
function checkOtherTables(
  header: SampleRow,
  first: readonly SampleRow[],
  others: readonly SampleRow[],
): void {
  const next = others.find(({ cells }) => !cells.some(isValue) && cells.length > 1);
  if (next === undefined || others.some((row) => sharesNames(header, row))) return;
  const valuesIn = (rows: readonly SampleRow[]) =>
    longestRun(rows.filter(({ cells }) => cells.some(isValue))).rows.length;
  if (valuesIn(firstTable(others)) <= valuesIn(first)) return;
  const reading = (when: string, { line }: SampleRow) => ({
    when,
    hints: { headerLines: [line, line] as const },
  });
  throw new AmbiguousLines(`Line ${next.line} begins a longer table than line ${header.line}.`, [
    reading('for the longer table', next),
    reading('for the first table', header),
  ]);
}

function describe(table: FoundTable, { headerLines, unpivots }: CsvHints): TableLayout {
  const { header, offset, top, firstLine } = table;
  const { rows, kinds } = table.body;
  const { names, lines } = headerLines
    ? joinedNames(top.filter(({ line }) => headerLines[0] <= line && line <= header.line))
    : headerNames(offset === undefined ? top : [], header);
  const columns = columnNames(names, rows);
  const slots = unpivots === false ? undefined : findTimeSlots(columns, rows);
  const namedAt = timeNameAt(header.cells, kinds);
  const timeAt = namedAt < 0 ? kinds.indexOf('time') : namedAt;
  const units = top.flatMap(
    ({ line, cells }) => (line > header.line && cells[Math.max(timeAt, 0)]) || [],
  );
  return {
    columns,
    headerLine: header.line,
    ...(firstLine !== undefined && { firstLine }),
    ...(offset !== undefined && { offset }),
    kinds,
    ...(timeAt >= 0 && { timeAt }),
    ...(lines.length > 1 && {
      joined: { lines, columns: columnNames(plainNames(header.cells), rows) },
    }),
    ...(slots !== undefined && { slots }),
    ...statedZone(
      top.filter(({ line }) => line < header.line),
      units,
    ),
  };
}

/** Gives every column a unique name, except unnamed columns that are entirely empty. */
export function columnNames(
  cells: readonly string[],
  rows: readonly SampleRow[],
): readonly string[] {
  const names = cells.map((name, at) => {
    const isUsed = rows.some(({ cells: values }) => !isMissing(values[at] ?? ''));
    return name === '' && isUsed ? `column_${at + 1}` : name;
  });
  return distinctNames(names).map((name, at) => (names[at] === '' ? '' : name));
}
