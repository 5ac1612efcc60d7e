/**
 * Reads samples from other stores as the messages of remote write. Its functions throw
 * CommandError.
 */
import { snappyCompress } from 'hyparquet-writer/src/snappy.js';
import { decompressSnappy } from '../../../api/api.ts';
import type { MsRange } from '../../../base/time/ms-ranges.ts';
import { BYTES, ProtobufCursor, ProtobufWriter } from '../../../codecs/protobuf/api.ts';
import {
  ABSENT,
  encodeLabels,
  encodeSamples,
  labelsFrom,
  MATCHES,
  type Matcher,
  parseSelector,
} from '../../../promql/api.ts';
import { CommandError, EXIT } from '../../exit.ts';
import { type Answer, addressOf, type Peer, post, refusal } from './http-call.ts';

/** Encoded fields of a TimeSeries: its labels, and some of its samples. */
export interface SeriesPart {
  readonly labels: Uint8Array;
  readonly samples: Uint8Array;
  readonly count: number;
}

/** Resolves with an error if a shorter time may succeed. */
export type ReadSlice = (
  peer: Peer,
  match: string,
  times: MsRange,
) => Promise<Iterable<SeriesPart> | CommandError>;

export const PART_SAMPLES_MAX = 10_000;
export const PROTOBUF = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };

const FIRST_FIELD = 1 * 8 + BYTES;
const EXEMPLAR = 3 * 8 + BYTES;
const DECOMPRESSED_BYTES_MAX = 2 ** 31;

export const remoteRead: ReadSlice = (peer, match, times) =>
  readMatching(peer, parseSelector(match), times);

export async function readMatching(
  peer: Peer,
  matchers: readonly Matcher[],
  [fromMs, untilMs]: MsRange,
): ReturnType<ReadSlice> {
  const [request, query] = [new ProtobufWriter(), new ProtobufWriter()];
  query.int64(1, BigInt(fromMs));
  query.int64(2, BigInt(untilMs - 1));
  for (const { match: type, name, value } of matchers) {
    const matcher = new ProtobufWriter();
    matcher.int64(1, BigInt(MATCHES.indexOf(type)));
    matcher.text(2, name);
    matcher.text(3, value);
    query.bytes(3, matcher.written);
  }
  request.bytes(1, query.written);
  const headers = { ...PROTOBUF, 'x-prometheus-remote-read-version': '0.1.0' };
  const body = bodyOf(peer, await post(peer, headers, snappyCompress(request.written)));
  if (body instanceof Error) return body;
  try {
    return messagesIn(decompressSnappy(body, DECOMPRESSED_BYTES_MAX))
      .flatMap(messagesIn)
      .flatMap(partsOf);
  } catch {
    throw new CommandError(
      EXIT.failed,
      `${addressOf(peer)} does not answer with samples of remote read`,
    );
  }
}

function bodyOf(peer: Peer, answer: Answer): Buffer | CommandError {
  if (answer.status === 200 && answer.body) return answer.body;
  const error = refusal(peer, answer);
  if (/limit|exceed|too (?:many|large)|more than/i.test(error.message)) return error;
  throw error;
}

export function messagesIn(message: Buffer): readonly Buffer[] {
  const cursor = new ProtobufCursor(message);
  const all: Buffer[] = [];
  while (cursor.at < message.length)
    if (cursor.field(message.length) === FIRST_FIELD) all.push(cursor.value());
  return all;
}

/** Native histograms are passed on, so that the server reports them. */
function partsOf(series: Buffer): readonly SeriesPart[] {
  const cursor = new ProtobufCursor(series);
  while (series[cursor.at] === FIRST_FIELD) cursor.field(series.length);
  const labels = series.subarray(0, cursor.at);
  const parts: SeriesPart[] = [];
  while (cursor.at < series.length) {
    const from = cursor.at;
    let count = 0;
    while (cursor.at < series.length && count < PART_SAMPLES_MAX)
      if (cursor.field(series.length) !== EXEMPLAR) count++;
    parts.push({ labels, samples: series.subarray(from, cursor.at), count });
  }
  return parts;
}

export const victoriaExport: ReadSlice = async (peer, match, times) => {
  // Fractions of a second would be rounded, so the range is cut afterwards.
  const [start, end] = [`${Math.floor(times[0] / 1000)}`, `${Math.ceil(times[1] / 1000)}`];
  const form = new URLSearchParams({ 'match[]': match, start, end });
  const body = bodyOf(
    peer,
    await post(peer, { 'content-type': 'application/x-www-form-urlencoded' }, `${form}`),
  );
  return body instanceof Error
    ? body
    : `${body}`.split('\n').flatMap((line) => exportedParts(line, times, addressOf(peer)));
};

/** Converts a line of VictoriaMetrics's export. `where` names it in an error. */
export function exportedParts(
  line: string,
  [fromMs, untilMs]: MsRange,
  where: string,
): readonly SeriesPart[] {
  if (line.trim() === '') return [];
  const { metric, values, timestamps } = parsedLine(line, where);
  const labels = encodeLabels(labelsFrom(Object.entries(metric)));
  const kept = [...timestamps.keys()].filter(
    (at) => fromMs <= timestamps[at]! && timestamps[at]! < untilMs,
  );
  const parts: SeriesPart[] = [];
  for (let first = 0; first < kept.length; first += PART_SAMPLES_MAX) {
    const own = kept.slice(first, first + PART_SAMPLES_MAX);
    const samples = {
      times: Float64Array.from(own, (at) => timestamps[at]!),
      // The only NaN that VictoriaMetrics stores is the staleness marker.
      values: Float64Array.from(own, (at) => Number(values[at] ?? ABSENT)),
      count: own.length,
    };
    parts.push({ labels, samples: encodeSamples(samples), count: own.length });
  }
  return parts;
}

interface ExportedLine {
  readonly metric: Readonly<Record<string, string>>;
  readonly values: readonly (number | string | null)[];
  readonly timestamps: readonly number[];
}

function parsedLine(line: string, where: string): ExportedLine {
  // Older versions write NaN and Inf without quotes.
  const json = line
    .trim()
    .replace(/"values":\[[^\]]*/, (all) =>
      all.replace(/"?NaN"?/g, 'null').replace(/\+?Inf\b/g, '1e999'),
    );
  try {
    const { metric, values, timestamps }: ExportedLine = JSON.parse(json);
    const isValid =
      Object.values(metric).every((value) => typeof value === 'string') &&
      values.length === timestamps.length &&
      values.every((value) => !Number.isNaN(Number(value))) &&
      timestamps.every(Number.isSafeInteger);
    if (isValid) return { metric, values, timestamps };
  } catch {
    // All defects have the same message.
  }
  throw new CommandError(
    EXIT.failed,
    `${where} is not a series of /api/v1/export: ${JSON.stringify(line.slice(0, 80))}`,
  );
}
