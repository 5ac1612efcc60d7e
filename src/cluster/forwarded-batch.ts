/**
 * The binary form in which records of a batch go to the owner of their tiles. It is little-endian,
 * and a string is its length in 4 bytes followed by its bytes.
 *
 *   request   table name, records
 *   record    series    a string: the packed names, the byte 0xfe, the packed values
 *             shape     a string: the packed names, each after the digit of its type;
 *                       empty for the shape of the previous record
 *             time, version, and each value in 8 bytes, or as a string if it is one
 *   response  the outcomes of the records, in V8 serialization
 *
 * The owner looks up a series by its bytes, as it does for a client. Members announce the format in
 * their heartbeats, so a change needs a new BATCH_FORMAT.
 */
import { deserialize, serialize } from 'node:v8';
import { copyBytes, dataViewOf } from '../base/bytes/byte-ranges.ts';
import { BytesCache } from '../base/bytes/bytes-cache.ts';
import { seriesCaches } from '../host/memory/series-cache-limits.ts';
import {
  chargeSeries,
  MeasureShape,
  NO_MEASURES,
  packStrings,
  RecordBatch,
  type RecordOutcome,
  Series,
  SeriesForm,
  unpackStrings,
  VARCHAR,
} from '../ingest/api.ts';
import { type Cells, TextList } from '../memory/api.ts';

export const MEMBER_BATCH_PATH = '/member/batch';
export const BATCH_FORMAT = 1;

const BEFORE_VALUES = 0xfe;
const LENGTH_BYTES = 4;
/** The request that is being encoded, with an item for each record. */
const REQUEST = new TextList();
const SHAPE_KEYS = new WeakMap<MeasureShape, string>();

export function encodeBatch(batch: RecordBatch, records: readonly number[]): Uint8Array {
  const table = packStrings([batch.table]);
  REQUEST.clear();
  REQUEST.commit(putString(table, REQUEST.reserve(LENGTH_BYTES + table.length)));
  let previous: MeasureShape | undefined;
  for (const row of records) {
    const shape = batch.shapes[row]!;
    putRecord(batch, row, shape === previous ? '' : keyOf(shape));
    previous = shape;
  }
  return Buffer.from(REQUEST.bytes.subarray(0, REQUEST.end));
}

function keyOf(shape: MeasureShape): string {
  if (!SHAPE_KEYS.has(shape))
    SHAPE_KEYS.set(shape, packStrings(shape.names.map((name, at) => shape.types[at] + name)));
  return SHAPE_KEYS.get(shape)!;
}

function putRecord(batch: RecordBatch, row: number, shapeKey: string): void {
  const { form, packedValues } = batch.series[row]!;
  const { types } = batch.shapes[row]!;
  const { cells, texts } = batch;
  const seriesBytes = form.key.length + 1 + packedValues.length;
  const bytesMax = seriesBytes + shapeKey.length + 8 * (3 + types.length) + batch.valueBytes[row]!;
  const start = REQUEST.reserve(bytesMax);
  const { bytes, view } = REQUEST;
  let at = putString(form.key, start);
  view.setUint32(start, seriesBytes, true);
  bytes[at++] = BEFORE_VALUES;
  at += bytes.write(packedValues, at, 'latin1');
  at = putString(shapeKey, at);
  at = putCell(batch.time, row, at);
  at = putCell(batch.version, row, at);
  for (let value = 0, cell = batch.cellStart[row]!; value < types.length; value++, cell++) {
    if (types[value] === VARCHAR) at = putText(texts, cells.i32[2 * cell]!, at);
    else at = putCell(cells, cell, at);
  }
  REQUEST.commit(at - start);
}

/** This and the next two functions return the offset after what they have written. */
function putString(packed: string, at: number): number {
  REQUEST.view.setUint32(at, packed.length, true);
  if (packed !== '') REQUEST.bytes.write(packed, at + LENGTH_BYTES, 'latin1');
  return at + LENGTH_BYTES + packed.length;
}

function putText(texts: TextList, text: number, at: number): number {
  const length = texts.lengthOf(text);
  REQUEST.view.setUint32(at, length, true);
  copyBytes(texts.view, texts.offsets[text]!, REQUEST.view, at + LENGTH_BYTES, length);
  return at + LENGTH_BYTES + length;
}

function putCell({ i32 }: Cells, cell: number, at: number): number {
  REQUEST.view.setInt32(at, i32[2 * cell]!, true);
  REQUEST.view.setInt32(at + 4, i32[2 * cell + 1]!, true);
  return at + 8;
}

/** Decodes the requests of other members. */
export class ForwardedBatches {
  readonly #series = new BytesCache<Series>(seriesCaches, chargeSeries);
  readonly #shapes = new BytesCache<MeasureShape>(seriesCaches, (shape, account) =>
    account.charge(shape.heapBytes() + 2 * keyOf(shape).length),
  );

  /** The caller releases the result. Throws RangeError if the body is truncated. */
  decode(body: Uint8Array): RecordBatch {
    const request = new RequestCursor(body);
    const { view } = request;
    const [table = ''] = unpackStrings(request.packed(request.skipString()));
    const batch = RecordBatch.take('', table);
    let shape = NO_MEASURES;
    while (request.at < body.length) {
      const series = this.#seriesAt(request);
      shape = this.#shapeAt(request) ?? shape;
      request.readCell(batch.time, batch.records);
      request.readCell(batch.version, batch.records);
      for (let value = 0; value < shape.length; value++) {
        const cell = batch.addCell();
        if (shape.types[value] === VARCHAR) {
          const from = request.skipString();
          batch.cells.set(cell, batch.texts.addBytes(view, from, request.at - from), 0);
        } else request.readCell(batch.cells, cell);
      }
      batch.add(series, shape, batch.records);
    }
    return batch;
  }

  #seriesAt(request: RequestCursor): Series {
    const from = request.skipString();
    const { view, bytes, at } = request;
    const known = this.#series.lookUp(view, from, at);
    if (known !== undefined) return known;
    const middle = bytes.indexOf(BEFORE_VALUES, from);
    const form = SeriesForm.of(request.packed(from, middle));
    return this.#series.remember(new Series(form, request.packed(middle + 1)), view, from, at);
  }

  #shapeAt(request: RequestCursor): MeasureShape | undefined {
    const from = request.skipString();
    const { view, at } = request;
    if (from === at) return undefined;
    const shapes = this.#shapes;
    return (
      shapes.lookUp(view, from, at) ??
      shapes.remember(shapeOf(request.packed(from)), view, from, at)
    );
  }
}

function shapeOf(key: string): MeasureShape {
  const measures = unpackStrings(key);
  const types = measures.map((measure) => Number(measure[0]));
  return new MeasureShape(
    measures.map((measure) => measure.slice(1)),
    types,
  );
}

class RequestCursor {
  readonly bytes: Buffer;
  readonly view: DataView;
  at = 0;

  constructor(body: Uint8Array) {
    this.bytes = Buffer.from(body.buffer, body.byteOffset, body.length);
    this.view = dataViewOf(body);
  }

  /** Moves past a string, and returns the offset of its bytes. */
  skipString(): number {
    const from = this.at + LENGTH_BYTES;
    this.at = from + this.view.getUint32(this.at, true);
    if (this.at > this.bytes.length) throw new RangeError('a forwarded batch is truncated');
    return from;
  }

  packed(from: number, until = this.at): string {
    return this.bytes.toString('latin1', from, until);
  }

  readCell(cells: Cells, cell: number): void {
    cells.set(cell, this.view.getInt32(this.at, true), this.view.getInt32(this.at + 4, true));
    this.at += 8;
  }
}

export function encodeOutcomes(outcomes: readonly RecordOutcome[]): Uint8Array {
  return serialize(outcomes);
}

export function decodeOutcomes(body: Buffer): readonly RecordOutcome[] {
  return deserialize(body);
}
