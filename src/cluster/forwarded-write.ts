/**
 * Builds the WriteRecords body that forwards records to another member, whichever protocol they
 * arrived by. Records that arrived as JSON are copied verbatim.
 */
import { assertDefined } from '../base/assert.ts';
import {
  BOOLEAN,
  COMMON_ROW,
  type DecodedWrite,
  DOUBLE,
  VARCHAR,
  WIRE_TYPES,
  WIRE_UNITS,
} from '../ingest/api.ts';

export interface ForwardedWrite {
  readonly body: Uint8Array;
  /** Indexes of the records in the body, in order. May include more than were requested. */
  readonly records: readonly number[];
}

export function forwardedWrite(decoded: DecodedWrite, records: readonly number[]): ForwardedWrite {
  const { request, databaseName, tableName } = decoded;
  if (request.length > 0) {
    const isWhole = records.length === decoded.records || !decoded.isWritten(0);
    if (!isWhole) return { body: excerpt(decoded, records), records };
    return { body: request, records: Array.from({ length: decoded.records }, (_, row) => row) };
  }
  const names = JSON.stringify({ DatabaseName: databaseName, TableName: tableName });
  const texts = records.map((row) => recordText(decoded, row));
  return { body: Buffer.from(`${names.slice(0, -1)},"Records":[${texts.join(',')}]}`), records };
}

/** Returns the request with only these records. */
function excerpt(decoded: DecodedWrite, records: readonly number[]): Uint8Array {
  const { databaseName, tableName } = decoded;
  const names = JSON.stringify({ DatabaseName: databaseName, TableName: tableName });
  const parts: Uint8Array[] = [Buffer.from(names.slice(0, -1))];
  if (decoded.isWritten(COMMON_ROW)) parts.push(COMMON, decoded.written(COMMON_ROW));
  for (const [at, row] of records.entries()) {
    parts.push(at === 0 ? RECORDS : COMMA, decoded.written(row));
  }
  return Buffer.concat([...parts, END]);
}

const COMMON = Buffer.from(',"CommonAttributes":');
const RECORDS = Buffer.from(',"Records":[');
const COMMA = Buffer.from(',');
const END = Buffer.from(']}');

/** Serializes a record from another protocol. Such records have no common attributes. */
function recordText(decoded: DecodedWrite, row: number): string {
  const dimensions = assertDefined(decoded.dimensions[row], 'dimensions');
  const shape = assertDefined(decoded.measures[row], 'measures');
  const first = decoded.cellStart[row]!;
  const type = decoded.measureType[row]!;
  const measures = shape.names.map((Name, at) => ({
    Name,
    Type: WIRE_TYPES[shape.types[at]!],
    Value: cellText(decoded, first + at, shape.types[at]!),
  }));
  const record = JSON.stringify({
    Dimensions: dimensions.names.map((Name, at) => ({ Name, Value: dimensions.values[at] })),
    MeasureName: decoded.measureName[row],
    MeasureValueType: WIRE_TYPES[type],
    ...(measures.length > 0
      ? { MeasureValues: measures }
      : { MeasureValue: cellText(decoded, first, type) }),
    Time: String(decoded.time.i64[row]),
    TimeUnit: WIRE_UNITS[decoded.timeUnit[row]!],
  });
  // JSON.stringify() cannot write integers beyond 2^53.
  const version = decoded.hasVersion[row] === 1 ? `,"Version":${decoded.version.i64[row]}` : '';
  return `${record.slice(0, -1)}${version}}`;
}

function cellText({ cells, texts }: DecodedWrite, cell: number, type: number): string {
  switch (type) {
    case DOUBLE:
      return Object.is(cells.f64[cell], -0) ? '-0' : String(cells.f64[cell]);
    case VARCHAR:
      return assertDefined(texts[cells.i32[cell * 2]!], 'a text');
    case BOOLEAN:
      return cells.i32[cell * 2] === 1 ? 'true' : 'false';
    default:
      return String(cells.i64[cell]);
  }
}
