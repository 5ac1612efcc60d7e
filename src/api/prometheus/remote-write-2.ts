/**
 * Converts remote write 2.0 to 1.0, so that a single reader can look up series by their label
 * bytes:
 *
 *   Request     { 4: symbol …; 5: TimeSeries … }
 *   TimeSeries  { 1: numbers of symbols, name and value in turn; 2: Sample …; 3: Histogram …;
 *                 5: Metadata { 1: type; 3: symbol of the help; 4: symbol of the unit } }
 *
 * Samples are encoded identically in both versions, and histograms have a different field number.
 * Metadata is taken from the first series of each metric. Exemplars are dropped.
 */
import { ServiceError } from '../../base/errors.ts';
import { BODY_BYTES_PER_TURN, REMOTE_WRITE_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import { BYTES, ProtobufCursor, ProtobufWriter, VARINT } from '../../codecs/protobuf/api.ts';
import { nextTurn } from '../../host/timers.ts';
import { METADATA_FIELDS, METRIC_TYPES } from './metric-metadata.ts';

const SYMBOL = 4 * 8 + BYTES;
const TIME_SERIES = 5 * 8 + BYTES;
const LABEL_REFERENCES = 1 * 8 + BYTES;
const SAMPLE = 2 * 8 + BYTES;
const HISTOGRAM = 3 * 8 + BYTES;
const METADATA = 5 * 8 + BYTES;
const [TYPE, HELP, UNIT] = [1 * 8 + VARINT, 3 * 8 + VARINT, 4 * 8 + VARINT];
const METRIC_LABEL = Buffer.from(NAME_LABEL);

/** Numbers of the same fields in 1.0. */
const V1 = {
  series: 1,
  metadata: 3,
  label: 1,
  name: 1,
  value: 2,
  sample: 2,
  histogram: 4,
} as const;

/** Whether the first field is one that 1.0 does not have. Some senders do not name their version. */
export function beginsAsVersion2(body: Buffer): boolean {
  return body[0] === SYMBOL || body[0] === TIME_SERIES;
}

/**
 * Yields to the event loop between slices of a large body. Throws MalformedHttpRequestException or
 * RequestEntityTooLargeException.
 */
export async function asVersion1(body: Buffer): Promise<Buffer> {
  const symbols = new Symbols(body);
  while (!symbols.readSlice()) await nextTurn();
  const converter = new Converter(body, symbols);
  while (!converter.convertSlice()) await nextTurn();
  return converter.request.written;
}

/** All symbols of the request. They may come after the series that use them. */
class Symbols {
  readonly #cursor: ProtobufCursor;
  /** The start and the end of each symbol. A Buffer for each would take a hundred bytes. */
  #offsets = new Int32Array(1024);
  #count = 0;

  constructor(body: Buffer) {
    this.#cursor = new ProtobufCursor(body);
  }

  /** Returns whether the whole body has been read. */
  readSlice(): boolean {
    const cursor = this.#cursor;
    const { length } = cursor.bytes;
    const until = Math.min(length, cursor.at + BODY_BYTES_PER_TURN);
    while (cursor.at < until) {
      const tag = cursor.tag(length);
      if (tag !== SYMBOL) {
        cursor.skip(tag, length);
        continue;
      }
      const end = cursor.valueEnd(length);
      this.#add(cursor.at, end);
      cursor.at = end;
    }
    return cursor.at >= length;
  }

  get(index: number): Buffer | undefined {
    if (!(index >= 0 && index < this.#count)) return undefined;
    return this.#cursor.bytes.subarray(this.#offsets[2 * index], this.#offsets[2 * index + 1]);
  }

  #add(start: number, end: number): void {
    const at = 2 * this.#count++;
    if (at === this.#offsets.length) {
      const grown = new Int32Array(2 * at);
      grown.set(this.#offsets);
      this.#offsets = grown;
    }
    this.#offsets[at] = start;
    this.#offsets[at + 1] = end;
  }
}

/** Copies one field or label at a time, so that it can pause within a series. */
class Converter {
  readonly request = new ProtobufWriter();
  readonly #series = new ProtobufWriter();
  readonly #label = new ProtobufWriter();
  readonly #cursor: ProtobufCursor;
  readonly #symbols: Symbols;
  /** The ends of the series and of the label references that are being copied. */
  #seriesEnd = 0;
  #labelsEnd = 0;
  /** The offset of the reference to the series' metric name, and the symbols that are described. */
  #metricAt = 0;
  readonly #described = new Set<number>();

  constructor(body: Buffer, symbols: Symbols) {
    this.#cursor = new ProtobufCursor(body);
    this.#symbols = symbols;
  }

  /** Returns whether the whole body has been converted. */
  convertSlice(): boolean {
    const cursor = this.#cursor;
    const { length } = cursor.bytes;
    // Two bytes of references become a whole label, so these slices are smaller.
    const until = Math.min(length, cursor.at + BODY_BYTES_PER_TURN / 4);
    while (cursor.at < until) {
      if (cursor.at < this.#labelsEnd) this.#copyLabel();
      else if (cursor.at < this.#seriesEnd) this.#copyField();
      else {
        const tag = cursor.tag(length);
        if (tag === TIME_SERIES) this.#seriesEnd = cursor.valueEnd(length);
        else cursor.skip(tag, length);
      }
      if (cursor.at === this.#seriesEnd) {
        this.request.bytes(V1.series, this.#series.written);
        this.#series.clear();
        this.#metricAt = 0;
      }
      if (this.request.length + this.#series.length > REMOTE_WRITE_BODY_BYTES_MAX) throw tooLarge();
    }
    return cursor.at >= length;
  }

  #copyField(): void {
    const cursor = this.#cursor;
    const tag = cursor.tag(this.#seriesEnd);
    if (tag === LABEL_REFERENCES) this.#labelsEnd = cursor.valueEnd(this.#seriesEnd);
    else if (tag === METADATA && this.#metricAt > 0) this.#copyMetadata();
    else if (tag === SAMPLE || tag === HISTOGRAM) {
      const end = cursor.valueEnd(this.#seriesEnd);
      const field = tag === SAMPLE ? V1.sample : V1.histogram;
      this.#series.bytes(field, cursor.bytes.subarray(cursor.at, end));
      cursor.at = end;
    } else cursor.skip(tag, this.#seriesEnd);
  }

  #copyLabel(): void {
    const label = this.#label;
    label.clear();
    const name = this.#nextSymbol();
    if (this.#metricAt === 0 && name.equals(METRIC_LABEL)) this.#metricAt = this.#cursor.at;
    label.bytes(V1.name, name);
    label.bytes(V1.value, this.#nextSymbol());
    this.#series.bytes(V1.label, label.written);
  }

  #copyMetadata(): void {
    const [cursor, message] = [this.#cursor, this.#label];
    const end = cursor.valueEnd(this.#seriesEnd);
    const start = cursor.at;
    cursor.at = this.#metricAt;
    const metric = cursor.small(end);
    cursor.at = this.#described.has(metric) ? end : start;
    if (cursor.at === end) return;
    this.#described.add(metric);
    message.clear();
    let name = `${this.#symbols.get(metric)}`;
    while (cursor.at < end) {
      const tag = cursor.tag(end);
      if (tag === TYPE) {
        const type = cursor.small(end);
        message.int64(METADATA_FIELDS.type, BigInt(type));
        if (/histogram|summary/.test(METRIC_TYPES[type] ?? ''))
          name = name.replace(/_(bucket|count|sum)$/, '');
      } else if (tag === HELP || tag === UNIT) {
        const text = this.#symbols.get(cursor.small(end));
        if (text) message.bytes(METADATA_FIELDS[tag === HELP ? 'help' : 'unit'], text);
        if (message.length > REMOTE_WRITE_BODY_BYTES_MAX) throw tooLarge();
      } else cursor.skip(tag, end);
    }
    message.text(METADATA_FIELDS.name, name);
    this.request.bytes(V1.metadata, message.written);
  }

  #nextSymbol(): Buffer {
    const cursor = this.#cursor;
    const end = this.#labelsEnd;
    const found = cursor.at < end ? this.#symbols.get(cursor.small(end)) : undefined;
    if (found !== undefined) return found;
    const text = 'A label of the remote write request refers to a symbol that is not there.';
    throw new ServiceError('MalformedHttpRequestException', text);
  }
}

function tooLarge(): ServiceError {
  return new ServiceError(
    'RequestEntityTooLargeException',
    `The series of the request take more than ${REMOTE_WRITE_BODY_BYTES_MAX} bytes.`,
  );
}
