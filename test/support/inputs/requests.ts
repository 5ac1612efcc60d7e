/**
 * Random WriteRecords requests in varied JSON formatting, and a decoder's output for comparison.
 */
import * as fc from 'fast-check';
import {
  COMMON_ROW,
  type DecodedWrite,
  TIME_READ,
} from '../../../src/api/timestream/write-records/decoded-write.ts';
import { typeName, VARCHAR, WIRE_UNITS } from '../../../src/ingest/api.ts';

/** The full contents of a request as one comparable value. */
export function told(decoded: DecodedWrite): unknown {
  // The request is then rejected, and the cells of the invalid values are unspecified.
  if (decoded.errors.length > 0) return decoded.errors;
  const rows = [...Array.from({ length: decoded.records }, (_, row) => row), COMMON_ROW];
  return {
    databaseName: decoded.databaseName,
    tableName: decoded.tableName,
    rows: rows.map((row) => toldRow(decoded, row)),
  };
}

function toldRow(decoded: DecodedWrite, row: number): unknown {
  const { dimensions, scalarStart, scalarEnd, measures, source } = decoded;
  const set = dimensions[row];
  const isRead = decoded.timeState[row] === TIME_READ;
  const hasScalar = scalarStart[row]! >= 0;
  return {
    dimensions: set
      ?.seriesOf('')
      .dimensions()
      .map(({ name, value }) => [name, value]),
    measureName: decoded.measureName[row],
    type: typeName(decoded.measureType[row]!),
    time: [decoded.timeState[row], isRead ? decoded.time.i64[row] : undefined],
    unit: WIRE_UNITS[decoded.timeUnit[row]!],
    version: decoded.hasVersion[row] === 1 ? decoded.version.i64[row] : undefined,
    value: hasScalar
      ? Buffer.from(source).toString('utf8', scalarStart[row], scalarEnd[row])
      : undefined,
    measures: measures[row]!.names.map((name, i) => {
      const cell = decoded.cellStart[row]! + i;
      const type = measures[row]!.types[i]!;
      const bits = decoded.cells.i64[cell]!;
      return [name, typeName(type), type === VARCHAR ? decoded.texts[Number(bits)] : bits];
    }),
  };
}

type Member = readonly [name: string, value: Json];
/** JSON as members in order, so that names can repeat; a `raw` is written as it is. */
export type Json =
  string | { readonly raw: string } | { readonly members: readonly Member[] } | Json[];

interface Style {
  /** Draws from 0 … n-1. */
  readonly draw: (n: number) => number;
  readonly odd: boolean;
}

const SPACES = ['', '', ' ', '\n', '\r\n\t'];

export function print(json: Json, style: Style): string {
  const space = () => (style.odd ? SPACES[style.draw(SPACES.length)]! : '');
  if (typeof json === 'string') return printText(json, style);
  if (Array.isArray(json)) {
    return `[${space()}${json.map((item) => print(item, style) + space()).join(`,${space()}`)}]`;
  }
  if ('raw' in json) return json.raw;
  const members = style.odd ? oddMembers(json.members, style) : json.members;
  const printed = members.map(
    ([name, value]) => `${printText(name, style)}${space()}:${space()}${print(value, style)}`,
  );
  return `{${space()}${printed.join(`${space()},${space()}`)}${space()}}`;
}

function printText(text: string, style: Style): string {
  if (!style.odd || style.draw(4) > 0) return JSON.stringify(text);
  const escaped = Array.from({ length: text.length }, (_, i) => {
    const unit = text.charCodeAt(i).toString(16).padStart(4, '0');
    return style.draw(3) === 0 ? `\\u${unit}` : JSON.stringify(text[i]!).slice(1, -1);
  });
  // Either both halves of a surrogate pair are escaped, or neither.
  return /\p{Surrogate}/u.test(JSON.parse(`"${escaped.join('')}"`) as string) ||
    /[\ud800-\udfff]/.test(text)
    ? JSON.stringify(text)
    : `"${escaped.join('')}"`;
}

/** Reorders the members, and adds unknown members, nulls and earlier duplicates. */
function oddMembers(members: readonly Member[], style: Style): readonly Member[] {
  const result = [...members];
  for (let i = result.length - 1; i > 0; i--) {
    const j = style.draw(i + 1);
    [result[i], result[j]] = [result[j]!, result[i]!];
  }
  if (style.draw(6) === 0)
    result.splice(style.draw(result.length + 1), 0, ['Odd', { raw: '[{}]' }]);
  if (style.draw(6) === 0) result.unshift(['Version', { raw: 'null' }]);
  if (style.draw(6) === 0 && result.length > 0) {
    const [name] = result[style.draw(result.length)]!;
    if (name !== 'Version') result.unshift([name, { raw: 'null' }]);
  }
  return result.map(([name, value]) =>
    name === 'Version' && typeof value === 'object' && 'raw' in value && style.draw(3) === 0
      ? [name, { raw: oddNumber(value.raw) }]
      : [name, value],
  );
}

function oddNumber(raw: string): string {
  return raw === 'null' ? raw : `${raw}.0`;
}

const member = (key: string, value: fc.Arbitrary<Json>): fc.Arbitrary<Member> =>
  value.map((json) => [key, json] as const);
/** An object of these members, some of them missing. */
const some = (members: readonly fc.Arbitrary<Member>[]): fc.Arbitrary<Json> =>
  fc
    .tuple(...members.map((one) => fc.option(one, { freq: 4 })))
    .map((chosen) => ({ members: chosen.filter((one): one is Member => one !== null) }));
const all = (members: readonly fc.Arbitrary<Member>[]): fc.Arbitrary<Json> =>
  fc.tuple(...members).map((chosen) => ({ members: chosen }));

const int64 = fc.bigInt({ min: 0n, max: 2n ** 63n - 1n }).map(String);
const double = fc.double({ noNaN: true, noDefaultInfinity: true }).map(String);
const measureOf = (type: string, value: fc.Arbitrary<string>, label: fc.Arbitrary<string>) =>
  fc.oneof(
    all([member('Name', label), member('Value', value), member('Type', fc.constant(type))]),
    all([member('Type', fc.constant(type)), member('Name', label), member('Value', value)]),
  );

/** Requests within the framework's constraints. `oddities` are extra values and names to use. */
function requests(oddities: {
  readonly name: fc.Arbitrary<string>;
  readonly text: fc.Arbitrary<string>;
}): fc.Arbitrary<Json> {
  const { name, text } = oddities;
  const value = fc.oneof(text, fc.constant(''));
  const dimension = fc.oneof(
    all([member('Name', name), member('Value', value)]),
    all([
      member('DimensionValueType', fc.constant('VARCHAR')),
      member('Name', name),
      member('Value', text),
    ]),
  );
  const measure = fc.oneof(
    measureOf('VARCHAR', text, name),
    measureOf('DOUBLE', double, name),
    measureOf('BIGINT', int64, name),
    measureOf('TIMESTAMP', int64, name),
    measureOf('BOOLEAN', fc.constantFrom('true', 'False'), name),
  );
  const version = fc.bigInt({ min: 1n, max: 2n ** 63n - 1n }).map((raw) => ({ raw: String(raw) }));
  const record = some([
    member('Dimensions', fc.array(dimension, { maxLength: 4 })),
    member('MeasureName', name),
    member('MeasureValue', text),
    member('MeasureValueType', fc.constantFrom('DOUBLE', 'VARCHAR', 'MULTI', 'TIMESTAMP')),
    member('MeasureValues', fc.array(measure, { maxLength: 5 })),
    member('Time', int64),
    member('TimeUnit', fc.constantFrom('SECONDS', 'MILLISECONDS', 'NANOSECONDS')),
    member('Version', version),
  ]);
  const common = member('CommonAttributes', record);
  const records = member('Records', fc.array(record, { minLength: 1, maxLength: 4 }));
  const names = [member('DatabaseName', text), member('TableName', text)];
  return fc.oneof(all([common, ...names, records]), all([...names, records]));
}

export const plainRequest = requests({
  name: fc.constantFrom('host', 'cpu', 'usage_user', 'Größe', 'x]', '[{'),
  text: fc.constantFrom('a', 'host_1', '1.5', 'x}]', 'naïve 😀', ',:'),
});
export const request = requests({
  name: fc.oneof(
    fc.constantFrom('host', 'cpu', 'usage_user', 'a"b'),
    fc.string({ unit: 'grapheme', minLength: 1, maxLength: 12 }),
  ),
  text: fc.oneof(
    fc.constantFrom('a', 'host_1', '1.5', '-7', 'None', 'x}]', '\\', '"', '\n', '😀'),
    fc.string({ unit: 'grapheme', minLength: 1, maxLength: 40 }),
  ),
});
