/**
 * The encodings in which a caller can request a page. The thread that has the typed rows encodes
 * them once, and the page is opaque bytes from there to the caller.
 *
 *                ┌─► timestream            the elements of `Rows` in a Query response
 *   vectors ─────┼─► trino, trino-millis   the elements of `data` in a Trino response
 *                ├─► arrow, parquet        record batches, or a row group
 *                ├─► a RecordLayout        a column batch, for INSERT
 *                └─► values                JavaScript values, for callers in this process
 */
import { assertDefined } from '../../../base/assert.ts';
import { QUERY_PAGE_BYTES_MAX, RESULT_ROW_GROUP_BYTES_MAX } from '../../../base/limits/query.ts';
import type { ResultColumn } from '../../analyse/types.ts';
import { ARROW_BATCHES } from './arrow/arrow-stream.ts';
import type { Encoder } from './encoder.ts';
import { PARQUET_ROW_GROUPS } from './parquet-pages.ts';
import { type RecordLayout, recordEncoder } from './record-pages.ts';
import { TIMESTREAM_JSON } from './timestream-json.ts';
import { trinoJson } from './trino-json.ts';
import { TYPED_VALUES } from './typed-values.ts';

/** The encodings that members request from each other by these names. */
export const WIRE_ENCODINGS = ['timestream', 'trino', 'trino-millis'] as const;

export type PageEncoding = (typeof WIRE_ENCODINGS)[number] | 'arrow' | 'parquet' | 'values';

export const DEFAULT_ENCODING: PageEncoding = 'timestream';

const ENCODERS: Readonly<Record<PageEncoding, Encoder>> = {
  timestream: TIMESTREAM_JSON,
  trino: trinoJson({ hasPreciseTimes: true }),
  'trino-millis': trinoJson({ hasPreciseTimes: false }),
  arrow: ARROW_BATCHES,
  parquet: PARQUET_ROW_GROUPS,
  values: TYPED_VALUES,
};

export function encoderOf(encoding: PageEncoding | RecordLayout = DEFAULT_ENCODING): Encoder {
  return typeof encoding === 'string' ? ENCODERS[encoding] : recordEncoder(encoding);
}

export function pageBytesMax(encoding: PageEncoding | undefined): number {
  return encoding === 'parquet' ? RESULT_ROW_GROUP_BYTES_MAX : QUERY_PAGE_BYTES_MAX;
}

/**
 * Converts a page to another encoding, whatever its size becomes. This is needed during a rolling
 * upgrade, because members of the first release request and return only Timestream JSON.
 */
export function transcode(
  page: Uint8Array,
  columns: readonly ResultColumn[],
  { from = DEFAULT_ENCODING, to = DEFAULT_ENCODING }: Transcoding,
): Uint8Array {
  if (from === to) return page;
  const types = columns.map(({ type }) => type);
  const rows = assertDefined(encoderOf(from).toText, `a decoder for ${from}`)(page, types);
  return encoderOf(to).fromText(rows, types, Number.POSITIVE_INFINITY).rows;
}

interface Transcoding {
  readonly from: PageEncoding | undefined;
  readonly to: PageEncoding | undefined;
}
