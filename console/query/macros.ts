/**
 * The macros of Grafana's Timestream data source, so that queries can be copied in both directions.
 *
 *   $__timeFilter        time BETWEEN from_milliseconds(…) AND from_milliseconds(…)
 *   $__timeFrom, $__timeTo, $__now_ms       Unix time in milliseconds
 *   $__interval, $__interval_ms             an interval such as 15000ms, for bin()
 *   $__interval_raw_ms                      the same as a number
 *   $__database, $__table, $__measure       the selection in the schema tree
 */
export interface MacroValues {
  readonly fromMs: number;
  readonly toMs: number;
  readonly intervalMs: number;
  readonly database?: string | undefined;
  readonly table?: string | undefined;
  readonly measure?: string | undefined;
}

export interface Expanded {
  readonly sql: string;
  readonly values: MacroValues;
  /** Maps an offset in `sql` to the corresponding offset in the unexpanded text. */
  origin(offset: number): number;
}

interface Piece {
  /** The span of the macro in the original text, and of its value in the expanded text. */
  readonly from: number;
  readonly until: number;
  readonly expandedFrom: number;
  readonly expandedUntil: number;
}

/** Longer names come first, because some names are prefixes of others. */
export const MACROS: Readonly<Record<string, string>> = {
  $__timeFilter: 'condition: time is in the selected range',
  $__timeFrom: 'start of the range in milliseconds',
  $__timeTo: 'end of the range in milliseconds',
  $__interval_raw_ms: 'width of a bin in milliseconds, as a number',
  $__interval_ms: 'width of a bin that suits the range',
  $__interval: 'width of a bin that suits the range',
  $__now_ms: 'now in milliseconds',
  $__database: 'the selected database',
  $__table: 'the selected table',
  $__measure: 'the selected measure',
};

const MACRO = new RegExp(
  Object.keys(MACROS)
    .map((name) => name.replace('$', '\\$'))
    .join('|'),
  'g',
);

export function expandMacros(text: string, values: MacroValues): Expanded {
  const pieces: Piece[] = [];
  let shift = 0;
  const sql = text.replace(MACRO, (macro, from: number) => {
    const value = textOf(macro, values) ?? macro;
    const expandedFrom = from + shift;
    const expandedUntil = expandedFrom + value.length;
    pieces.push({ from, until: from + macro.length, expandedFrom, expandedUntil });
    shift += value.length - macro.length;
    return value;
  });
  return { sql, values, origin: (offset) => originOf(pieces, offset) };
}

function originOf(pieces: readonly Piece[], offset: number): number {
  const before = pieces.findLast((piece) => piece.expandedFrom <= offset);
  if (before === undefined) return offset;
  if (offset < before.expandedUntil) return before.from;
  return before.until + offset - before.expandedUntil;
}

function textOf(macro: string, values: MacroValues): string | undefined {
  const { fromMs, toMs, intervalMs, database, table, measure } = values;
  switch (macro) {
    case '$__timeFilter':
      return `time BETWEEN from_milliseconds(${fromMs}) AND from_milliseconds(${toMs})`;
    case '$__timeFrom':
      return String(fromMs);
    case '$__timeTo':
    case '$__now_ms':
      return String(toMs);
    case '$__interval':
    case '$__interval_ms':
      return `${intervalMs}ms`;
    case '$__interval_raw_ms':
      return String(intervalMs);
    case '$__database':
      return database && quoted(database);
    case '$__table':
      return table && quoted(table);
    default:
      return measure;
  }
}

function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
