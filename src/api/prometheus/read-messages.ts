/**
 * The protobuf messages of remote read:
 *
 *   ReadRequest   { 1: Query …; 2: accepted types }    ReadResponse  { 1: QueryResult … }
 *   Query         { 1: from; 2: to; 3: Matcher … }     QueryResult   { 1: TimeSeries … }
 *   Matcher       { 1: type; 2: name; 3: value }       TimeSeries    { 1: Label …; 2: Sample … }
 *
 * Responses contain samples, which every client accepts, rather than streamed chunks.
 */
import { BYTES, ProtobufCursor, ProtobufWriter, VARINT } from '../../codecs/protobuf/api.ts';
import { MATCHES, type Matcher, type ReadQuery } from './read-statement.ts';

const QUERY = 1 * 8 + BYTES;
const FROM = 1 * 8 + VARINT;
const TO = 2 * 8 + VARINT;
const MATCHER = 3 * 8 + BYTES;
const TYPE = 1 * 8 + VARINT;
const NAME = 2 * 8 + BYTES;
const VALUE = 3 * 8 + BYTES;

/** Throws MalformedHttpRequestException. */
export function readQueries(body: Buffer): readonly ReadQuery[] {
  const cursor = new ProtobufCursor(body);
  const queries: ReadQuery[] = [];
  while (cursor.at < body.length) {
    const tag = cursor.tag(body.length);
    if (tag === QUERY) queries.push(readQuery(cursor, cursor.valueEnd(body.length)));
    else cursor.skip(tag, body.length);
  }
  return queries;
}

function readQuery(cursor: ProtobufCursor, end: number): ReadQuery {
  const halves = new Int32Array(4);
  const times = new BigInt64Array(halves.buffer);
  const matchers: Matcher[] = [];
  while (cursor.at < end) {
    const tag = cursor.tag(end);
    if (tag === FROM) cursor.int64(end, halves, 0);
    else if (tag === TO) cursor.int64(end, halves, 1);
    else if (tag === MATCHER) matchers.push(readMatcher(cursor, cursor.valueEnd(end)));
    else cursor.skip(tag, end);
  }
  return { fromMs: times[0]!, toMs: times[1]!, matchers };
}

function readMatcher(cursor: ProtobufCursor, end: number): Matcher {
  let type = 0;
  const texts = { name: '', value: '' };
  while (cursor.at < end) {
    const tag = cursor.tag(end);
    if (tag === TYPE) type = cursor.small(end);
    else if (tag === NAME || tag === VALUE) {
      const textEnd = cursor.valueEnd(end);
      texts[tag === NAME ? 'name' : 'value'] = cursor.bytes.toString('utf8', cursor.at, textEnd);
      cursor.at = textEnd;
    } else cursor.skip(tag, end);
  }
  return { match: MATCHES[type] ?? '=', ...texts };
}

export interface ReadSeries {
  readonly labels: readonly (readonly [name: string, value: string])[];
  /** Samples in any order, with times in milliseconds. */
  readonly samples: (readonly [time: bigint, value: number])[];
}

/** Encodes a response from one list of series per query. */
export function readResponse(results: readonly (readonly ReadSeries[])[]): Uint8Array {
  const [response, result, series, part] = Array.from({ length: 4 }, () => new ProtobufWriter());
  for (const found of results) {
    result!.clear();
    for (const { labels, samples } of found) {
      series!.clear();
      for (const [name, value] of labels.toSorted(([a], [b]) => (a < b ? -1 : 1))) {
        part!.clear();
        part!.text(1, name);
        part!.text(2, value);
        series!.bytes(1, part!.written);
      }
      for (const [time, value] of samples.toSorted(([a], [b]) => Number(a - b))) {
        part!.clear();
        part!.double(1, value);
        part!.int64(2, time);
        series!.bytes(2, part!.written);
      }
      result!.bytes(1, series!.written);
    }
    response!.bytes(1, result!.written);
  }
  return response!.written;
}
