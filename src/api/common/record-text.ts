/**
 * Formats a record for error messages so that its sender can recognize it. Clients log nothing else
 * about it.
 *
 *     'motor,line=k1 speed=4i' at 2026-12-20T10:00:00.000Z
 *
 * The format is always line protocol, whichever protocol the record arrived by. Long strings are
 * truncated.
 */
import { assertDefined } from '../../base/assert.ts';
import { RECORD_QUOTED_CHARS_MAX } from '../../base/limits/write.ts';
import {
  BIGINT,
  BOOLEAN,
  type DecodedWrite,
  DOUBLE,
  nanosPerUnit,
  VARCHAR,
} from '../../ingest/api.ts';

export function recordText(decoded: DecodedWrite, row: number): string {
  const { names, values } = assertDefined(decoded.dimensions[row], 'dimensions');
  const measures = assertDefined(decoded.measures[row], 'measures');
  const first = decoded.cellStart[row]!;
  const series = [decoded.measureName[row], ...names.map((name, at) => `${name}=${values[at]}`)];
  const type = assertDefined(decoded.measureType[row], 'a type');
  const fields =
    measures.length === 0
      ? [valueText(decoded, first, type)]
      : measures.names.map(
          (name, at) => `${name}=${valueText(decoded, first + at, measures.types[at]!)}`,
        );
  const text = shortened(series.join(','));
  return `'${text} ${shortened(fields.join(','))}' at ${timeText(decoded, row)}`;
}

function shortened(text: string): string {
  if (text.length <= RECORD_QUOTED_CHARS_MAX) return text;
  return `${text.slice(0, RECORD_QUOTED_CHARS_MAX)}…`;
}

function valueText({ cells, texts }: DecodedWrite, cell: number, type: number): string {
  switch (type) {
    case DOUBLE:
      return String(cells.f64[cell]);
    case BIGINT:
      return `${cells.i64[cell]}i`;
    case BOOLEAN:
      return String(cells.i32[cell * 2] === 1);
    case VARCHAR:
      return JSON.stringify(texts[cells.i32[cell * 2]!]);
    default:
      return '?';
  }
}

/** The record's time as a date, or as the raw number if it is out of range. */
function timeText({ time, timeUnit }: DecodedWrite, row: number): string {
  const ms = (Number(time.i64[row]) * nanosPerUnit(timeUnit[row]!)) / 1e6;
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? String(time.i64[row]) : date.toISOString();
}
