/**
 * The slow path: parses any valid WriteRecords request, and produces the error for an invalid one.
 *
 *   parseJson  ──►  types of members     a wrong one is a SerializationException
 *              ──►  framework rules      all violations are reported in one ValidationException
 *              ──►  DecodedWrite         the same columns as the fast reader produces
 *
 * Null counts as absent, unknown members are ignored, and the last of duplicate keys wins. A
 * measure value that does not match its type is only recorded here, because Timestream reports a
 * missing table first.
 */

import { DIMENSIONS_PER_RECORD_MAX, RECORDS_PER_WRITE_MAX } from '../../../base/limits/write.ts';
import { parseInt64 } from '../../../base/numbers/int64.ts';
import { type JsonObject, type JsonValue, parseJson } from '../../../http/json.ts';
import {
  ABSENT,
  DimensionSet,
  invalidValue,
  isValidVarcharSize,
  MeasureShape,
  MULTI,
  NO_MEASURES,
  readValue,
  typeCode,
  unitCode,
  VALUE_LENGTH,
  VARCHAR,
  WIRE_TYPES,
  WIRE_UNITS,
} from '../../../ingest/api.ts';
import { type Bounds, Constraints } from '../constraints.ts';
import { integerMember, listMember, objectMember, objectValue, textMember } from '../members.ts';
import { COMMON_ROW, type DecodedWrite, TIME_INVALID, TIME_READ } from './decoded-write.ts';

const TYPE_NAMES = WIRE_TYPES.slice(1);
const UNIT_NAMES = WIRE_UNITS.slice(1);
const ANY: Bounds = { min: 0, max: Number.MAX_SAFE_INTEGER };
const NOT_EMPTY: Bounds = { min: 1, max: Number.MAX_SAFE_INTEGER };
const VALUE_OR_EMPTY: Bounds = { min: 0, max: VALUE_LENGTH.max };
const TIME: Bounds = { min: 1, max: 256 };
const DIMENSIONS: Bounds = { min: 0, max: DIMENSIONS_PER_RECORD_MAX };

/** An object of the request, and its path as messages spell it. */
interface FieldLocation {
  readonly object: JsonObject;
  readonly path: string;
}

export interface ReadOptions {
  /** Members forward records of other protocols, in which an empty string is a value. */
  readonly allowsEmptyStrings?: boolean;
}

export function readGeneral(
  body: Uint8Array,
  decoded: DecodedWrite,
  options: ReadOptions = {},
): void {
  new GeneralReader(decoded, options).read(objectValue(parseJson(body), 'The request'));
}

class GeneralReader {
  readonly #decoded: DecodedWrite;
  readonly #allowsEmptyStrings: boolean;
  readonly #valueLength: Bounds;
  readonly #constraints = new Constraints();
  /** The individual value strings. The columns refer to their concatenation. */
  readonly #scalars: Uint8Array[] = [];
  #scalarBytes = 0;

  constructor(decoded: DecodedWrite, { allowsEmptyStrings = false }: ReadOptions) {
    this.#allowsEmptyStrings = allowsEmptyStrings;
    this.#valueLength = allowsEmptyStrings ? VALUE_OR_EMPTY : VALUE_LENGTH;
    this.#decoded = decoded;
  }

  read(request: JsonObject): void {
    const decoded = this.#decoded;
    decoded.begin(new Uint8Array(0));
    const location = { object: request, path: '' };
    decoded.databaseName = this.#required(location, 'DatabaseName', NOT_EMPTY);
    decoded.tableName = this.#required(location, 'TableName', NOT_EMPTY);
    const common = objectMember(request, 'CommonAttributes');
    if (common !== undefined) this.#record(common, COMMON_ROW, 'commonAttributes.');
    const records = listMember(request, 'Records');
    if (records === undefined) this.#constraints.notNull('records');
    else {
      this.#constraints.listLength('records', records.length, {
        min: 1,
        max: RECORDS_PER_WRITE_MAX,
      });
      decoded.records = Math.min(records.length, RECORDS_PER_WRITE_MAX);
      for (let row = 0; row < decoded.records; row++) {
        const record = objectValue(records[row] ?? {}, 'A record');
        this.#record(record, row, `records.${row + 1}.member.`);
      }
    }
    this.#constraints.check();
    decoded.source = Buffer.concat(this.#scalars);
  }

  #record(record: JsonObject, row: number, path: string): void {
    const decoded = this.#decoded;
    decoded.beginRow(row);
    const location = { object: record, path };
    decoded.dimensions[row] = this.#dimensions(record, path);
    decoded.measureName[row] = this.#text(location, 'MeasureName', NOT_EMPTY);
    const type = this.#choice(location, 'MeasureValueType', TYPE_NAMES);
    decoded.measureType[row] = type === undefined ? ABSENT : typeCode(type);
    const unit = this.#choice(location, 'TimeUnit', UNIT_NAMES);
    decoded.timeUnit[row] = unit === undefined ? ABSENT : unitCode(unit);
    const value = this.#text(location, 'MeasureValue', this.#valueLength);
    if (value !== undefined) this.#scalar(value, row);
    this.#time(this.#text(location, 'Time', TIME), row);
    const version = integerMember(record, 'Version');
    if (version !== undefined) {
      decoded.hasVersion[row] = 1;
      decoded.version.i64[row] = version;
    }
    this.#measures(listMember(record, 'MeasureValues'), row, `${path}measureValues`);
  }

  #dimensions(record: JsonObject, path: string): DimensionSet | undefined {
    const list = listMember(record, 'Dimensions');
    if (list === undefined) return undefined;
    const names: string[] = [];
    const values: string[] = [];
    this.#constraints.listLength(`${path}dimensions`, list.length, DIMENSIONS);
    list.forEach((element, i) => {
      const dimension = objectValue(element ?? {}, 'A dimension');
      const location = { object: dimension, path: `${path}dimensions.${i + 1}.member.` };
      names.push(this.#required(location, 'Name', NOT_EMPTY));
      values.push(this.#required(location, 'Value', ANY));
      this.#choice(location, 'DimensionValueType', ['VARCHAR']);
    });
    return DimensionSet.of(names, values);
  }

  #measures(list: readonly JsonValue[] | undefined, row: number, path: string): void {
    if (list === undefined || list.length === 0) return;
    const names: string[] = [];
    const types: number[] = [];
    this.#decoded.cellStart[row] = this.#decoded.cellCount;
    list.forEach((element, i) => {
      const measure = objectValue(element ?? {}, 'A measure value');
      const location = { object: measure, path: `${path}.${i + 1}.member.` };
      names.push(this.#required(location, 'Name', NOT_EMPTY));
      const value = this.#required(location, 'Value', this.#valueLength);
      const type = typeCode(this.#choice(location, 'Type', TYPE_NAMES) ?? '');
      if (type === ABSENT && (measure['Type'] ?? null) === null)
        this.#constraints.notNull(`${location.path}type`);
      types.push(type);
      if (type !== ABSENT) this.#value(value, type, row);
    });
    this.#decoded.measures[row] = names.length === 0 ? NO_MEASURES : new MeasureShape(names, types);
  }

  #value(text: string, type: number, row: number): void {
    const decoded = this.#decoded;
    const cell = decoded.addCell();
    if (type === MULTI) {
      decoded.errors.push({ row, message: 'MULTI is an invalid measure value type.' });
      return;
    }
    const bytes = Buffer.from(text);
    if (type === VARCHAR) {
      decoded.cells.i32[cell * 2] = decoded.texts.push(text) - 1;
      decoded.cells.i32[cell * 2 + 1] = 0;
      if (isValidVarcharSize(bytes.length) || (text === '' && this.#allowsEmptyStrings)) return;
    } else {
      const target = { cells: decoded.cells, cell, type };
      if (readValue(bytes, 0, bytes.length, target)) return;
    }
    decoded.errors.push({ row, message: invalidValue(text, type) });
  }

  #scalar(text: string, row: number): void {
    const bytes = Buffer.from(text);
    this.#scalars.push(bytes);
    this.#decoded.scalarStart[row] = this.#scalarBytes;
    this.#scalarBytes += bytes.length;
    this.#decoded.scalarEnd[row] = this.#scalarBytes;
  }

  #time(text: string | undefined, row: number): void {
    if (text === undefined) return;
    const bytes = Buffer.from(text);
    const isRead = parseInt64(bytes, 0, bytes.length, this.#decoded.time.i32, row);
    this.#decoded.timeState[row] = isRead ? TIME_READ : TIME_INVALID;
  }

  #text({ object, path }: FieldLocation, member: string, bounds: Bounds): string | undefined {
    const text = textMember(object, member);
    if (text !== undefined) this.#constraints.length(path + lowerCamel(member), text, bounds);
    return text;
  }

  #required(location: FieldLocation, member: string, bounds: Bounds): string {
    const text = this.#text(location, member, bounds);
    if (text === undefined) this.#constraints.notNull(location.path + lowerCamel(member));
    return text ?? '';
  }

  #choice(
    { object, path }: FieldLocation,
    member: string,
    allowed: readonly string[],
  ): string | undefined {
    const text = textMember(object, member);
    if (text !== undefined) this.#constraints.oneOf(path + lowerCamel(member), text, allowed);
    return text;
  }
}

function lowerCamel(member: string): string {
  return member.charAt(0).toLowerCase() + member.slice(1);
}
