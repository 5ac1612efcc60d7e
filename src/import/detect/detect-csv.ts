/**
 * Detects the layout of a CSV file from its first rows: the delimiter here, and the header and the
 * first data row in csv-table.ts.
 */

import { CsvReader } from '../../codecs/csv/api.ts';
import { isValue, type SampleRow } from './csv-cells.ts';
import { type CsvHints, type CsvLayout, plainCell, RULE, SEPARATOR_LINE } from './csv-layout.ts';
import { isAbove, isPreambleOf, longestRun } from './csv-shape.ts';
import { layoutOf, type TableLayout } from './csv-table.ts';
import { annotatedName, isAnnotation, isTypedName } from './influx-annotations.ts';
import { withoutRunsOfBlanks } from './runs-of-blanks.ts';

/** Whitespace is tried last, because values contain it too. */
const BLANKS = ' ';
const SEPARATORS = [',', ';', '\t', '|', BLANKS] as const;
const SAMPLE_ROWS_MAX = 500;

/**
 * Returns undefined if there are no rows. `isWhole` means that the sample is the entire file.
 * Throws AmbiguousLines.
 */
export function findCsvLayout(
  sample: Uint8Array,
  isWhole: boolean,
  hints: CsvHints = {},
): CsvLayout | undefined {
  const declared = declaredSeparator(sample);
  const separators = hints.separator ?? declared;
  const escaping = { escape: hints.escape ?? '' };
  const quote = usesSingleQuotes(sample) ? "'" : '"';
  const [from = 0] = hints.headerLines ?? [];
  const best = (separators === undefined ? SEPARATORS : [separators])
    .map((separator) => {
      const rows = sampleRows(sample, isWhole, { separator, quote, ...escaping });
      return splitOf(separator, rows, from);
    })
    .reduce((best, other) => (isBetter(other, best) ? other : best));
  if (best.rows.length === 0) return undefined;
  const { separator } = best;
  const rows = declared === undefined ? best.rows : best.rows.slice(1);
  const { rowLines, hasShortRows, isList, missing = [] } = hints;
  const format = {
    separator,
    quote,
    ...escaping,
    ...(rowLines && { rowLines, firstLine: rowLines[0] }),
    ...(hasShortRows && { hasShortRows }),
    ...(isList && { isList }),
    ...(missing.length > 0 && { missing }),
  };
  if (hints.columns === undefined) {
    const isBlanks = separator === BLANKS;
    return { ...format, ...(annotatedLayout(sample, rows) ?? layoutOf(rows, hints, isBlanks)) };
  }
  const headerLine = hints.headerLines?.[1] ?? (declared === undefined ? 0 : 1);
  return { ...format, columns: hints.columns, headerLine };
}

type Split = ReturnType<typeof splitOf>;

/** Measures how regular the lines from `from` on are when they are split at one separator. */
function splitOf(separator: string, rows: readonly SampleRow[], from: number) {
  const own = rows.filter(({ line }) => line >= from);
  const run = longestRun(own);
  const count = own.filter(({ cells }) => cells.length === run.width).length;
  // A separator that does not occur in the file yields a single column.
  return { separator, rows, run, score: run.width > 1 ? count + run.width / 1000 : 0 };
}

function isBetter(split: Split, best: Split): boolean {
  if (isPreambleOf(best.run, split.run) && split.score > 0) return true;
  if (isPreambleOf(split.run, best.run) && best.score > 0) return false;
  if (split.separator !== BLANKS || best.score === 0) return split.score > best.score;
  // Blanks beat another separator only if that occurs in prose above a table of values.
  const hasValues = ({ run }: Split) => run.rows.at(-1)?.cells.some(isValue) === true;
  const isBelowProse = isAbove(best.run, split.run) && !hasValues(best);
  return isBelowProse && hasValues(split) && split.score > best.score;
}

function declaredSeparator(sample: Uint8Array): string | undefined {
  const [line = ''] = new TextDecoder().decode(sample.subarray(0, 16)).split(/[\r\n]/);
  return SEPARATOR_LINE.exec(line)?.[1];
}

function usesSingleQuotes(sample: Uint8Array): boolean {
  const text = new TextDecoder().decode(sample.subarray(0, 4096));
  return (
    !text.includes('"') &&
    (text.match(/(?:^|[,;\t|])'[^'\r\n]*'(?=[,;\t|\r\n])/gm)?.length ?? 0) > 3
  );
}

function sampleRows(
  sample: Uint8Array,
  isWhole: boolean,
  format: Pick<CsvLayout, 'separator' | 'quote' | 'escape'>,
): readonly SampleRow[] {
  const isBlanks = format.separator === BLANKS;
  const separator = isBlanks ? '\t' : format.separator;
  const reader = new CsvReader({ ...format, separator, trims: true });
  reader.add(isBlanks ? withoutRunsOfBlanks()(sample) : sample);
  if (isWhole) reader.end();
  const rows: SampleRow[] = [];
  while (rows.length < SAMPLE_ROWS_MAX && reader.next()) {
    if (reader.fault !== undefined) continue;
    const cells = Array.from({ length: reader.fields }, (_, field) =>
      plainCell(reader.text(field)),
    );
    if (cells.every((cell) => cell === '' || RULE.test(cell)) || isAnnotation(cells[0])) continue;
    const isQuoted = reader.bytes[reader.starts[0]! - 1] === format.quote.charCodeAt(0);
    rows.push({ line: reader.line, cells, isQuoted });
  }
  return rows;
}

/** In InfluxDB's annotated CSV, the header is the first row that is no annotation or comment. */
function annotatedLayout(sample: Uint8Array, rows: readonly SampleRow[]): TableLayout | undefined {
  const header = rows.find(({ cells }) => !cells[0]?.startsWith('#'));
  if (header === undefined) return undefined;
  const lines = new TextDecoder().decode(sample).split(/\r\n?|\n/, header.line - 1);
  const isAnnotated = lines.some((line) => isAnnotation(line.split(/[,;\t]/, 1)[0]));
  if (!isAnnotated && !header.cells.some(isTypedName)) return undefined;
  const columns = header.cells.map(annotatedName);
  return { columns, headerLine: header.line, isAnnotated: true, separatesIntegers: true };
}
