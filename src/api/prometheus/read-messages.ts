/**
 * Decodes a remote read request:
 *
 *   ReadRequest   { 1: Query …; 2: accepted types }
 *   Query         { 1: from; 2: to; 3: Matcher … }
 *   Matcher       { 1: type; 2: name; 3: value }
 */
import { BYTES, ProtobufCursor, VARINT } from '../../codecs/protobuf/api.ts';
import { MATCHES, type Matcher, type Selection } from '../../promql/api.ts';

const QUERY = 1 * 8 + BYTES;
const FROM = 1 * 8 + VARINT;
const TO = 2 * 8 + VARINT;
const MATCHER = 3 * 8 + BYTES;
const TYPE = 1 * 8 + VARINT;
const NAME = 2 * 8 + BYTES;
const VALUE = 3 * 8 + BYTES;

/** Throws MalformedHttpRequestException. */
export function readQueries(body: Buffer): readonly Selection[] {
  const cursor = new ProtobufCursor(body);
  const queries: Selection[] = [];
  while (cursor.at < body.length) {
    const tag = cursor.tag(body.length);
    if (tag === QUERY) queries.push(readQuery(cursor, cursor.valueEnd(body.length)));
    else cursor.skip(tag, body.length);
  }
  return queries;
}

function readQuery(cursor: ProtobufCursor, end: number): Selection {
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
  return { fromMs: Number(times[0]), toMs: Number(times[1]), matchers };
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
