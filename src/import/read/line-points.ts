/**
 * Parses line protocol into records, with the tokenizer of the server's InfluxDB endpoint:
 *
 *   measurement[,tag=value …] field=value[,field=value …] [timestamp]
 *   measure name  dimensions  values of a multi-measure record
 *
 * A field named like `measure_value::double` is the value of a single-measure record. Unless it is
 * given, the timestamp precision is inferred from the magnitude.
 *
 * A point is the union of its lines. The first pass detects whether points span several lines, and
 * the second pass merges their fields (joined-points.ts).
 */
import { LINE_CHARS_MAX, POINT_CHARS_MAX } from '../../base/limits/formats.ts';
import type { BuiltRecord } from '../../codecs/columns/api.ts';
import {
  LineTokenizer,
  MEASUREMENT_DIMENSION,
  TAB,
  unescapeName,
  unescapeString,
  unescapeTag,
} from '../../codecs/line-protocol/api.ts';
import { RescanBudget, Utf8Chunks } from '../../codecs/text/api.ts';
import { SINGLE_MEASURE } from '../infer/mapping.ts';
import { toInteger } from '../infer/number-text.ts';
import type { BuildResult } from '../send/record-builder.ts';
import type { TimeFormat } from '../time/time-mapping.ts';
import { JoinedPoints, type LinePoint } from './joined-points.ts';

type Value = NonNullable<BuiltRecord['MeasureValues']>[number];
type Series = Pick<BuiltRecord, 'Dimensions' | 'MeasureName'>;
/** A series, with the field names of its first line. */
type KnownSeries = Series & { fields?: readonly string[] };

const TIME = /^[ \t]*(?:(-?\d+)[ \t]*)?\r?$/;
const FLOAT = /^[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?$/;
const BOOLEAN = /^(?:t|true|f|false)$/i;

/** Comments, and the CREATE DATABASE statements at the start of an InfluxDB 1 export. */
const NO_POINT = /^(?:#|CREATE DATABASE )/;

const BREAK = /[\r\n]/g;

const SERIES_KEPT_MAX = 100_000;
const TOO_LONG = `The line is longer than ${LINE_CHARS_MAX / 1024 / 1024} MB.`;
/** The start of a point that ends inside a string. */
const OPEN_STRING = 'm f="';
const NO_FIELDS = 'The line has no fields.';

export class LinePoints {
  readonly #chunks = new Utf8Chunks();
  readonly #unit: TimeFormat | undefined;
  /** Integer fields that hold timestamps, for which line protocol has no type. */
  readonly #times: ReadonlySet<string>;
  readonly #series = new Map<string, KnownSeries>();
  #text = '';
  #at = 0;
  #line = 0;
  /** The number of characters before the buffered text. */
  #charsBefore = 0;
  #hasEnded = false;
  /** Whether the rest of an oversized line is being discarded. */
  #isSkipping = false;
  readonly #rescans = new RescanBudget(POINT_CHARS_MAX);
  readonly #joined: JoinedPoints | undefined;
  #isScattered = false;

  /** `isScattered` means that an earlier pass found points spread over several lines. */
  constructor(unit?: TimeFormat, times: readonly string[] = [], isScattered = false) {
    this.#unit = unit;
    this.#times = new Set(times);
    this.#joined = isScattered ? new JoinedPoints() : undefined;
  }

  /**
   * Whether points may be spread over several lines. This is assumed once a line shares no field
   * with the first line of its series.
   */
  get isScattered(): boolean {
    return this.#isScattered;
  }

  add(chunk: Uint8Array): void {
    this.#text = this.#text.slice(this.#at) + this.#chunks.add(chunk);
    this.#charsBefore += this.#at;
    this.#at = 0;
  }

  end(): void {
    this.#hasEnded = true;
  }

  next(): LinePoint | undefined {
    const joined = this.#joined;
    if (joined === undefined) return this.#nextLine();
    for (;;) {
      const whole = joined.next(false);
      if (whole !== undefined) return whole;
      const point = this.#nextLine();
      if (point === undefined) return this.#hasEnded ? joined.next(true) : undefined;
      const own = joined.add(point);
      if (own !== undefined) return own;
    }
  }

  #nextLine(): LinePoint | undefined {
    while (this.#at < this.#text.length) {
      const first = this.#breakFrom(this.#at);
      const length = (first ?? this.#text.length) - this.#at;
      if (this.#isSkipping || length > LINE_CHARS_MAX) return this.#skipLine(first);
      const end = first === undefined ? undefined : this.#endOfPoint(first);
      if (first === undefined || end === undefined) return undefined;
      const text = this.#text.slice(this.#at, end);
      const point = text.trimStart().replace(/^\uFEFF/, '');
      const line = this.#line + 1;
      const isPoint = point !== '' && !NO_POINT.test(point);
      const record = isPoint ? this.#record(point) : '';
      // If a point is malformed, skip only its first line, because it may be missing a quote.
      const passed = typeof record === 'string' ? first : end;
      if (passed < end) this.#rescans.spend(this.#charsBefore + this.#at, this.#charsBefore + end);
      this.#line += 1 + (this.#text.slice(this.#at, passed).match(/\r\n?|\n/g)?.length ?? 0);
      this.#at = passed + (this.#text.startsWith('\r\n', passed) ? 2 : 1);
      if (isPoint) return { line, text: typeof record === 'string' ? point : text, record };
    }
    return undefined;
  }

  /** Discards an oversized line, and reports it once its end is known. */
  #skipLine(end: number | undefined): LinePoint | undefined {
    this.#isSkipping = end === undefined;
    if (end === undefined) {
      // The last character stays, because it may be a line break.
      this.#at = this.#text.length - 1;
      return undefined;
    }
    this.#at = end + (this.#text.startsWith('\r\n', end) ? 2 : 1);
    return { line: ++this.#line, text: '', record: TOO_LONG };
  }

  /** Returns the offset of the next line break, or undefined if more input is needed. */
  #breakFrom(from: number): number | undefined {
    BREAK.lastIndex = from;
    const found = BREAK.exec(this.#text)?.index ?? this.#text.length;
    const isSure = found < this.#text.length - 1 || this.#text[found] === '\n';
    return isSure || this.#hasEnded ? found : undefined;
  }

  /** Returns the first line break at or after `first` that is outside a quoted string. */
  #endOfPoint(first: number): number | undefined {
    if (!this.#rescans.allowsLineBreaks(this.#charsBefore + this.#at)) return first;
    let end: number | undefined = first;
    let from = this.#at;
    while (end !== undefined && end < this.#text.length && end - this.#at < POINT_CHARS_MAX) {
      const line = this.#text.slice(from, end);
      if (!endsInText(from === this.#at ? line : OPEN_STRING + line)) return end;
      from = end;
      end = this.#breakFrom(end + 1);
    }
    return end === undefined ? undefined : Math.min(end, this.#text.length);
  }

  #record(text: string): BuildResult {
    if (this.#chunks.isDamaged(text)) return 'The line is not UTF-8 text.';
    const tokens = new PointTokens(text);
    if (!tokens.series(Infinity)) return NO_FIELDS;
    const series = this.#seriesOf(tokens);
    if (typeof series === 'string') return series;
    const values = new Map<string, Value>();
    tokens.skipSpace();
    do {
      const { at } = tokens;
      const name = !tokens.isAtString && tokens.fieldName() ? tokens.token() : undefined;
      const written = name && tokens.value();
      if (!(name && written)) return `There is no field at ${quoted(tokens.slice(at))}.`;
      const value = this.#value(unescapeName(name), written);
      if (typeof value === 'string') return value;
      values.set(value.Name, value);
    } while (tokens.comma());
    const rest = tokens.slice(tokens.at);
    const time = TIME.exec(rest);
    if (time === null) return `There is no timestamp at ${quoted(rest)}.`;
    if (time[1] === undefined) return 'The line has no timestamp.';
    const nanos = toNanos(time[1], this.#unit);
    this.#noteFields(series, values);
    const { Dimensions, MeasureName } = series;
    return { Dimensions, MeasureName, ...measured([...values.values()]), Time: nanos };
  }

  #noteFields(series: KnownSeries, values: ReadonlyMap<string, Value>): void {
    if (this.#isScattered) return;
    series.fields ??= [...values.keys()];
    this.#isScattered = !series.fields.some((name) => values.has(name));
  }

  #seriesOf(tokens: PointTokens): KnownSeries | string {
    const text = tokens.token();
    const known = this.#series.get(text);
    if (known !== undefined) return known;
    tokens.measurement(0);
    const MeasureName = unescapeName(tokens.token());
    const Dimensions: { Name: string; Value: string }[] = [];
    while (tokens.tag()) {
      const { from, equals, until, at } = tokens;
      if (equals === from || equals + 1 >= until)
        return `There is no tag at ${quoted(tokens.slice(from - 1, at))}.`;
      const Name = unescapeTag(tokens.slice(from, equals));
      Dimensions.push({ Name, Value: unescapeTag(tokens.slice(equals + 1, until)) });
    }
    if (Dimensions.length === 0)
      Dimensions.push({ Name: MEASUREMENT_DIMENSION, Value: MeasureName });
    const series = { Dimensions, MeasureName };
    if (this.#series.size >= SERIES_KEPT_MAX) this.#series.clear();
    this.#series.set(text, series);
    return series;
  }

  #value(Name: string, written: string): Value | string {
    if (written.startsWith('"')) {
      return { Name, Value: unescapeString(written.slice(1, -1)), Type: 'VARCHAR' };
    }
    if (FLOAT.test(written)) return { Name, Value: written, Type: 'DOUBLE' };
    if (/^-?\d+[iu]$/.test(written)) {
      const Value = toInteger(written.slice(0, -1));
      const Type = this.#times.has(Name) ? 'TIMESTAMP' : 'BIGINT';
      return Value === undefined
        ? `Field ${Name} is no integer of 64 bits.`
        : { Name, Value, Type };
    }
    if (!BOOLEAN.test(written)) return `Field ${Name}: '${written}' is no value.`;
    return { Name, Value: /^t/i.test(written) ? 'true' : 'false', Type: 'BOOLEAN' };
  }
}

function measured(values: Value[]): Omit<BuiltRecord, keyof Series | 'Time'> {
  const [first] = values;
  if (values.length === 1 && first?.Name.startsWith(SINGLE_MEASURE)) {
    return { MeasureValue: first.Value, MeasureValueType: first.Type };
  }
  return { MeasureValues: values, MeasureValueType: 'MULTI' };
}

const [ENCODER, DECODER] = [new TextEncoder(), new TextDecoder('utf-8', { ignoreBOM: true })];
const SHORT_POINT = new Uint8Array(16 * 1024);

/** The tokens of one point as strings. Only the newest object is valid. */
class PointTokens extends LineTokenizer {
  readonly #ascii: string | undefined;

  constructor(text: string) {
    const { read, written } = ENCODER.encodeInto(text, SHORT_POINT);
    super(read === text.length ? SHORT_POINT.subarray(0, written) : ENCODER.encode(text));
    this.#ascii = this.bytes.length === text.length ? text : undefined;
  }

  slice(from: number, until?: number): string {
    return this.#ascii?.slice(from, until) ?? DECODER.decode(this.bytes.subarray(from, until));
  }

  token(): string {
    return this.slice(this.from, this.until);
  }

  /** Reads a value, with its quotes. Returns undefined for a string that does not end. */
  value(): string | undefined {
    const { at } = this;
    if (this.isAtString) return this.string(Infinity) ? this.slice(at, this.at) : undefined;
    this.word(Infinity);
    // Files that people have aligned may have a tab before the timestamp.
    if (this.token().includes('\t')) this.at = this.bytes.indexOf(TAB, at);
    return this.slice(at, this.at);
  }
}

/** Whether the line ends inside a quoted string. Quotes in tags are ordinary characters. */
function endsInText(line: string): boolean {
  if (!line.includes('="')) return false;
  const tokens = new PointTokens(line);
  if (!(tokens.point() && tokens.series(Infinity))) return false;
  tokens.skipSpace();
  do {
    if (!tokens.fieldName()) return false;
    if (tokens.value() === undefined) return true;
  } while (tokens.comma());
  return false;
}

function quoted(text: string): string {
  const [line = ''] = text.trim().split('\n');
  return `'${line.slice(0, 40)}'`;
}

const DIGITS = { s: 0, ms: 3, us: 6, ns: 9 } as const;

/** By default, infers the coarsest unit that gives a time up to the year 2128, like InfluxDB 3. */
function toNanos(timestamp: string, unit: TimeFormat | undefined): string {
  const size = Math.abs(Number(timestamp));
  const guessed = size < 5e9 ? 's' : size < 5e12 ? 'ms' : size < 5e15 ? 'us' : 'ns';
  const digits = DIGITS[unit as keyof typeof DIGITS] ?? DIGITS[guessed];
  return `${timestamp}${'0'.repeat(9 - digits)}`
    .replace(/^-?0+$/, '0')
    .replace(/^(-?)0+(?=\d)/, '$1');
}
