/**
 * Merges records with CommonAttributes, and runs every check that fails the whole request with a
 * ValidationException before any of it is stored:
 *
 *   dimensions, MeasureValues     common ones first, then the record's
 *   all other members             the record's, else the common one, else the default
 *
 * No check here depends on the contents of the table.
 */

import { assertDefined } from '../base/assert.ts';
import { validation } from '../base/errors.ts';
import { multiplyInt64 } from '../base/int64.ts';
import { measureNameError } from '../catalog/api.ts';
import { Cells } from '../memory/api.ts';
import {
  COMMON_ROW,
  type DecodedWrite,
  SCALAR_IN_CELL,
  TIME_ABSENT,
  TIME_READ,
} from './decoded-write.ts';
import { DimensionSet, dimensionGroup } from './dimensions.ts';
import { type MeasureGroup, measureGroup } from './measures.ts';
import type { MergedRows } from './merged-rows.ts';
import { invalidValue, readValue } from './read-value.ts';
import { isValidVarcharSize, valueCountError } from './record-rules.ts';
import type { TableWrites } from './table-writes.ts';
import { DOUBLE, MILLISECONDS, MULTI, nanosPerUnit, TIMESTAMP, VARCHAR } from './value-type.ts';

interface Merge {
  readonly decoded: DecodedWrite;
  readonly writes: TableWrites;
  readonly rows: MergedRows;
}

const NO_DIMENSIONS = new DimensionSet([], []);
const INVALID_TIME = 'Invalid time for record.';

/** Throws the ValidationException of the first invalid record. */
export function mergeRecords(decoded: DecodedWrite, writes: TableWrites, rows: MergedRows): void {
  const valueError = decoded.errors[0];
  if (valueError !== undefined) throw validation(valueError.message);
  rows.begin(decoded.records);
  const merge = { decoded, writes, rows };
  for (let row = 0; row < decoded.records; row++) {
    mergeDimensions(merge, row);
    mergeTime(decoded, rows, row);
    mergeVersion(decoded, rows, row);
    const type = decoded.measureType[row]! || decoded.measureType[COMMON_ROW]! || DOUBLE;
    rows.type[row] = type;
    if (type === TIMESTAMP) throw validation('TIMESTAMP is an invalid measure value type.');
    checkValueCount(decoded, row, type);
    if (type === MULTI) mergeMeasures(merge, row);
    else mergeScalar(decoded, rows, row);
  }
}

function mergeDimensions({ decoded, writes, rows }: Merge, row: number): void {
  let set = decoded.dimensions[row];
  let common = decoded.dimensions[COMMON_ROW];
  if (common !== undefined && (set === undefined || set.names.length === 0)) {
    set = common;
    common = undefined;
  }
  const group = dimensionGroup(writes, set ?? NO_DIMENSIONS, common);
  if (group.error !== undefined) throw validation(group.error);
  rows.dimensions[row] = group;

  const name = decoded.measureName[row] ?? decoded.measureName[COMMON_ROW];
  if (name === undefined) throw validation('Measure name is required for a record.');
  if (group.seriesOf(name) === undefined) {
    const nameError = measureNameError(name);
    if (nameError !== undefined) throw validation(nameError);
  }
  rows.measureName[row] = name;
}

function mergeTime(decoded: DecodedWrite, rows: MergedRows, row: number): void {
  const from = decoded.timeState[row] === TIME_ABSENT ? COMMON_ROW : row;
  if (decoded.timeState[from] !== TIME_READ) throw validation(INVALID_TIME);
  copyCell(decoded.time, from, rows.time, row);
  const unit = decoded.timeUnit[row]! || decoded.timeUnit[COMMON_ROW]! || MILLISECONDS;
  const factor = nanosPerUnit(unit);
  rows.nanosPerUnit[row] = factor;
  if (!multiplyInt64(rows.time.i32, row, factor)) throw validation(INVALID_TIME);
}

function mergeVersion(decoded: DecodedWrite, rows: MergedRows, row: number): void {
  const { i32 } = rows.version;
  const from = decoded.hasVersion[row] === 1 ? row : COMMON_ROW;
  if (decoded.hasVersion[from] === 0) {
    i32[row * 2] = 1;
    i32[row * 2 + 1] = 0;
    return;
  }
  copyCell(decoded.version, from, rows.version, row);
  const hi = i32[row * 2 + 1]!;
  if (hi < 0 || (hi === 0 && i32[row * 2] === 0 && decoded.versionMin > 0)) {
    const version = rows.version.i64[row]!;
    throw validation(`Invalid version ${version} for record. The version must be 1 or greater.`);
  }
}

function checkValueCount({ scalarStart, measures }: DecodedWrite, row: number, type: number): void {
  const own = scalarStart[row]!;
  const hasScalar = own === SCALAR_IN_CELL || own >= 0 || scalarStart[COMMON_ROW]! >= 0;
  const attributes = measures[row]!.length + measures[COMMON_ROW]!.length;
  const error = valueCountError(type, hasScalar ? 1 : 0, attributes);
  if (error !== undefined) throw validation(error);
}

function mergeMeasures({ decoded, writes, rows }: Merge, row: number): void {
  const shape = decoded.measures[row]!;
  const common = decoded.measures[COMMON_ROW]!;
  const group = measureGroup(writes, shape, common);
  if (group.error !== undefined) throw validation(group.error);
  rows.measures[row] = group;
  rows.valueBytes[row] = decoded.valueBytes[row]!;
  if (common.length > 0) rows.valueBytes[row]! += decoded.valueBytes[COMMON_ROW]!;
  if (group.hasTimestamps) checkTimestamps({ decoded, rows, writes }, row, group);
}

const scratch = new Cells(1);

/** Checks that timestamps fit 64 bits of nanoseconds, which requires the record's own unit. */
function checkTimestamps({ decoded, rows }: Merge, row: number, group: MeasureGroup): void {
  for (let i = 0; i < group.types.length; i++) {
    if (group.types[i] !== TIMESTAMP) continue;
    const cell = measureCell(decoded, row, i);
    copyCell(decoded.cells, cell, scratch, 0);
    if (!multiplyInt64(scratch.i32, 0, rows.nanosPerUnit[row]!)) {
      throw validation(invalidValue(String(decoded.cells.i64[cell]), TIMESTAMP));
    }
  }
}

/** The cell of value i of the record's measures, of which the common ones come first. */
export function measureCell(decoded: DecodedWrite, row: number, i: number): number {
  const common = decoded.measures[COMMON_ROW]!.length;
  return i < common ? decoded.cellStart[COMMON_ROW]! + i : decoded.cellStart[row]! + i - common;
}

/** All records share this object, because creating one for every value would be slow. */
const scalarTarget = { cells: scratch, cell: 0, type: 0 };

function mergeScalar(decoded: DecodedWrite, rows: MergedRows, row: number): void {
  rows.measures[row] = undefined;
  if (decoded.scalarStart[row] === SCALAR_IN_CELL) {
    const cell = decoded.cellStart[row]!;
    copyCell(decoded.cells, cell, rows.scalar, row);
    if (rows.type[row] === VARCHAR) {
      const text = assertDefined(decoded.texts[decoded.cells.i32[cell * 2]!], 'a text');
      rows.scalar.i32[row * 2] = rows.texts.push(text) - 1;
    }
    return;
  }
  const from = decoded.scalarStart[row]! >= 0 ? row : COMMON_ROW;
  const start = decoded.scalarStart[from]!;
  const end = decoded.scalarEnd[from]!;
  const type = rows.type[row]!;
  if (type !== VARCHAR) {
    scalarTarget.cells = rows.scalar;
    scalarTarget.cell = row;
    scalarTarget.type = type;
    if (readValue(decoded.source, start, end, scalarTarget)) return;
  }
  const text = decodeText(decoded.source, start, end);
  if (type !== VARCHAR || !isValidVarcharSize(end - start)) {
    throw validation(invalidValue(text, type));
  }
  rows.scalar.i32[row * 2] = rows.texts.push(text) - 1;
}

export function copyCell(source: Cells, from: number, target: Cells, to: number): void {
  target.i32[to * 2] = source.i32[from * 2]!;
  target.i32[to * 2 + 1] = source.i32[from * 2 + 1]!;
}

function decodeText(bytes: Uint8Array, start: number, end: number): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString('utf8');
}
