/**
 * Sends the finite samples of one step of an import (steps.ts) as one LoadColumns stream, so that
 * the server writes them directly as objects. Remote write still decides about everything else:
 * staleness markers, histograms, and every part of a series of which the stream has not stored all
 * samples.
 */
import { decodeMetricSeries } from '../../../api/api.ts';
import { BULK_ROWS_MIN } from '../../../base/limits/bulk.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { multiplyInt64 } from '../../../base/numbers/int64.ts';
import { ColumnWriter, EncodedSeries, UNNAMED } from '../../../codecs/columns/api.ts';
import { BYTES, FIXED64, ProtobufCursor, VARINT } from '../../../codecs/protobuf/api.ts';
import { randomId } from '../../../host/random-id.ts';
import {
  type Batch,
  RowSource,
  RowStream,
  type SenderOptions,
  StreamEnded,
} from '../../../import/send/api.ts';
import type { SeriesPart } from './sources.ts';

const SAMPLE = 2 * 8 + BYTES;
const EXEMPLAR = 3 * 8 + BYTES;
const VALUE = 1 * 8 + FIXED64;
const TIMESTAMP = 2 * 8 + VARINT;
const NANOS_PER_MS = 1e6;
const NAME_LENGTH = 16;
const BEGIN = { file: 0, rows: 0 };

/**
 * Resolves with the number of new samples, and with the parts that still have to be written. Some
 * of their samples may be stored, so the table must not be append-only.
 */
export async function streamSamples(
  sender: SenderOptions,
  parts: readonly SeriesPart[],
): Promise<{ readonly added: number; readonly left: readonly SeriesPart[] }> {
  let added = 0;
  if (sumOf(parts, ({ count }) => count) < BULK_ROWS_MIN) return { added, left: parts };
  const name = randomId(NAME_LENGTH);
  const left = new Set<number>();
  const batches = batchesOf(parts, name, left);
  async function* readAll() {
    yield* batches;
  }
  const stream = new RowStream({
    sender,
    name,
    from: BEGIN,
    readAgain: readAll,
    signal: new AbortController().signal,
    onDone: ({ stored, rejected }) => {
      added += stored;
      for (const { source } of rejected) left.add(source.line);
    },
  });
  if (!(await stream.open())) return { added, left: parts };
  try {
    await stream.send(readAll());
  } catch (error) {
    if (error instanceof StreamEnded) return { added, left: parts };
    throw error;
  }
  return { added, left: parts.filter((_, at) => left.has(at)) };
}

/**
 * The id of a row is the index of its part. Parts that are not wholly encoded are added to `left`.
 */
function batchesOf(
  parts: readonly SeriesPart[],
  origin: string,
  left: Set<number>,
): readonly Batch[] {
  const writer = new ColumnWriter();
  for (const [at, part] of parts.entries()) if (!addSamples(writer, part, at)) left.add(at);
  let rows = 0;
  return writer.take().map(({ bytes, ids }): Batch => {
    const Positions = `${rows + 1}-${rows + ids.length}`;
    rows += ids.length;
    return {
      columns: [{ bytes, ids, origin: { Origin: origin, Positions } }],
      records: ids.length,
      // The index of the part takes the place of a line number.
      sourceOf: (id) => new RowSource('', { line: id, row: id }, ''),
      positionOf: (id) => id,
      rowOf: (id) => id,
      faults: [],
      empty: 0,
      place: { file: 0, rows },
    };
  });
}

/** Stops at the first sample that needs remote write. Returns whether it has added all. */
function addSamples(writer: ColumnWriter, { labels, samples }: SeriesPart, id: number): boolean {
  const series = decodeMetricSeries(new ProtobufCursor(bufferOf(labels)), labels.length);
  if (typeof series === 'string') return false;
  const dimensions = series.dimensions().map(({ name, value }) => ({ Name: name, Value: value }));
  const encoded = new EncodedSeries(series.form.measureName, dimensions);
  const [{ time }, values] = [writer, writer.column(UNNAMED, 'DOUBLE')];
  const cursor = new ProtobufCursor(bufferOf(samples));
  while (cursor.at < samples.length) {
    const field = cursor.tag(samples.length);
    if (field !== SAMPLE && field !== EXEMPLAR) return false;
    const end = cursor.valueEnd(samples.length);
    // Protobuf does not send a field whose value is 0.
    let value = 0;
    time.f64[time.count] = 0;
    while (field === SAMPLE && cursor.at < end) {
      const tag = cursor.tag(end);
      if (tag === VALUE) value = cursor.double(end);
      else if (tag === TIMESTAMP) cursor.int64(end, time.i32, time.count);
      else cursor.skip(tag, end);
    }
    cursor.at = end;
    if (field === EXEMPLAR) continue;
    if (!Number.isFinite(value) || !multiplyInt64(time.i32, time.count, NANOS_PER_MS)) return false;
    values.f64[values.count] = value;
    writer.beginRow();
    writer.include(values);
    if (writer.endRow(encoded, id) !== undefined) return false;
  }
  return true;
}

function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}
