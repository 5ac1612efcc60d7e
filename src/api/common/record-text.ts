/**
 * Formats a record for error messages so that its sender can recognize it. Clients log nothing else
 * about it.
 *
 *     'motor,line=k1 speed=4i' at 2026-12-20T10:00:00.000Z
 *
 * The format is always line protocol, whichever protocol the record arrived by. Long strings are
 * truncated.
 */
import { RECORD_QUOTED_CHARS_MAX } from '../../base/limits/write.ts';
import type { MeasureValue, RecordBatch } from '../../ingest/api.ts';

export function recordText(batch: RecordBatch, row: number): string {
  const series = batch.series[row]!;
  const { names } = batch.shapes[row]!;
  const tags = series.dimensions().map(({ name, value }) => `,${name}=${value}`);
  const fields = batch
    .valuesOf(row)
    .map((value, at) => (names[at] && `${names[at]}=`) + valueText(value));
  const time = new Date(Number(batch.time.i64[row]! / 1_000_000n)).toISOString();
  return `'${shortened(series.form.measureName + tags.join(''))} ${shortened(fields.join())}' at ${time}`;
}

function shortened(text: string): string {
  if (text.length <= RECORD_QUOTED_CHARS_MAX) return text;
  return `${text.slice(0, RECORD_QUOTED_CHARS_MAX)}…`;
}

function valueText(value: MeasureValue): string {
  return typeof value === 'bigint' ? `${value}i` : JSON.stringify(value);
}
