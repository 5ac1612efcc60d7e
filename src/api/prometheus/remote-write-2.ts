/**
 * Converts remote write 2.0 to 1.0, so that a single reader can look up series by their label
 * bytes:
 *
 *   Request     { 4: symbol …; 5: TimeSeries … }
 *   TimeSeries  { 1: numbers of symbols, name and value in turn; 2: Sample …; 3: Histogram … }
 *
 * Samples are encoded identically in both versions, and histograms have a different field number.
 * Metadata and exemplars are not stored, and are dropped.
 */
import { ServiceError } from '../../base/errors.ts';
import { REMOTE_WRITE_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import { BYTES, ProtobufCursor } from './protobuf-cursor.ts';
import { ProtobufWriter } from './protobuf-writer.ts';

const SYMBOL = 4 * 8 + BYTES;
const TIME_SERIES = 5 * 8 + BYTES;
const LABEL_REFERENCES = 1 * 8 + BYTES;
const SAMPLE = 2 * 8 + BYTES;
const HISTOGRAM = 3 * 8 + BYTES;

/** Numbers of the same fields in 1.0. */
const V1 = { series: 1, label: 1, name: 1, value: 2, sample: 2, histogram: 4 } as const;

/** Whether the first field is one that 1.0 does not have. Some senders do not name their version. */
export function beginsAsVersion2(body: Buffer): boolean {
  return body[0] === SYMBOL || body[0] === TIME_SERIES;
}

/** Throws MalformedHttpRequestException or RequestEntityTooLargeException. */
export function asVersion1(body: Buffer): Buffer {
  const symbols = symbolsOf(body);
  const request = new ProtobufWriter();
  const series = new ProtobufWriter();
  const label = new ProtobufWriter();
  const cursor = new ProtobufCursor(body);
  while (cursor.at < body.length) {
    const tag = cursor.tag(body.length);
    if (tag !== TIME_SERIES) {
      cursor.skip(tag, body.length);
      continue;
    }
    series.clear();
    copySeries({ cursor, end: cursor.valueEnd(body.length), symbols, series, label });
    request.bytes(V1.series, series.written);
    if (request.length > REMOTE_WRITE_BODY_BYTES_MAX) throw tooLarge();
  }
  return request.written;
}

/** All symbols of the request. They may come after the series that use them. */
function symbolsOf(body: Buffer): readonly Buffer[] {
  const symbols: Buffer[] = [];
  const cursor = new ProtobufCursor(body);
  while (cursor.at < body.length) {
    const tag = cursor.tag(body.length);
    if (tag !== SYMBOL) {
      cursor.skip(tag, body.length);
      continue;
    }
    const end = cursor.valueEnd(body.length);
    symbols.push(body.subarray(cursor.at, end));
    cursor.at = end;
  }
  return symbols;
}

interface Copying {
  readonly cursor: ProtobufCursor;
  readonly end: number;
  readonly symbols: readonly Buffer[];
  readonly series: ProtobufWriter;
  readonly label: ProtobufWriter;
}

function copySeries({ cursor, end, symbols, series, label }: Copying): void {
  const symbol = (valueEnd: number): Buffer => {
    const found = cursor.at < valueEnd ? symbols[cursor.small(valueEnd)] : undefined;
    if (found !== undefined) return found;
    const text = 'A label of the remote write request refers to a symbol that is not there.';
    throw new ServiceError('MalformedHttpRequestException', text);
  };
  while (cursor.at < end) {
    const tag = cursor.tag(end);
    if (tag === LABEL_REFERENCES) {
      const labelsEnd = cursor.valueEnd(end);
      while (cursor.at < labelsEnd) {
        label.clear();
        label.bytes(V1.name, symbol(labelsEnd));
        label.bytes(V1.value, symbol(labelsEnd));
        series.bytes(V1.label, label.written);
        if (series.length > REMOTE_WRITE_BODY_BYTES_MAX) throw tooLarge();
      }
    } else if (tag === SAMPLE || tag === HISTOGRAM) {
      const valueEnd = cursor.valueEnd(end);
      const field = tag === SAMPLE ? V1.sample : V1.histogram;
      series.bytes(field, cursor.bytes.subarray(cursor.at, valueEnd));
      cursor.at = valueEnd;
    } else cursor.skip(tag, end);
  }
}

function tooLarge(): ServiceError {
  return new ServiceError(
    'RequestEntityTooLargeException',
    `The series of the request take more than ${REMOTE_WRITE_BODY_BYTES_MAX} bytes.`,
  );
}
