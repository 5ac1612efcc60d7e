/**
 * Reports late records that lose by the version rule at write time. The response counts them for
 * the magnetic store, so their rejection goes to the table's reports instead. Records that lose
 * when their tile is sealed are reported by the sealing task.
 */
import { assertDefined } from '../base/assert.ts';
import type { StoredType } from '../base/types.ts';
import type { TableEntry } from '../catalog/api.ts';
import { measureText, type RejectedOf, type RejectedRecord, rejectedOf } from '../magnetic/api.ts';
import type { RejectedRow } from '../memory/api.ts';
import type { DecodedWrite } from './decoded-write.ts';
import { measureCell } from './merge.ts';
import type { MergedRows } from './merged-rows.ts';
import { versionRejection } from './reasons.ts';
import { BOOLEAN, DOUBLE, TIMESTAMP, typeName, VARCHAR } from './value-type.ts';

/** Accepts rejected records, and reports them later. */
export interface LateLosses {
  add(rejected: RejectedOf): void;
}

export interface LostRows {
  readonly decoded: DecodedWrite;
  readonly rows: MergedRows;
  readonly table: TableEntry;
  readonly lost: readonly RejectedRow[];
}

/** Call this before the request is released, because it copies the request's strings. */
export function lateLossesOf({ decoded, rows, table, lost }: LostRows): RejectedOf {
  const records = lost.map((row) => recordOf(decoded, rows, row));
  return rejectedOf(table, records);
}

function recordOf(decoded: DecodedWrite, rows: MergedRows, rejected: RejectedRow): RejectedRecord {
  const row = rejected.recordIndex;
  const group = assertDefined(rows.dimensions[row], 'the dimensions of a record');
  return {
    reason: versionRejection(rejected).reason,
    dimensions: group.names.map((name, i) => ({
      name,
      value: assertDefined(group.values[i], name),
    })),
    measureName: assertDefined(rows.measureName[row], 'the measure name of a record'),
    measure: measureOf(decoded, rows, row),
    time: assertDefined(rows.time.i64[row], 'the time of a record'),
    version: rejected.version,
  };
}

function measureOf(
  decoded: DecodedWrite,
  rows: MergedRows,
  row: number,
): RejectedRecord['measure'] {
  const measures = rows.measures[row];
  if (measures === undefined) {
    const type = rows.type[row]!;
    const value = cellText({ cells: rows.scalar, cell: row, type, texts: rows.texts });
    return { kind: 'single', type: typeName(type) as StoredType, value };
  }
  const values = measures.attributes().map(({ name, type }, i) => {
    const cell = measureCell(decoded, row, i);
    const code = measures.types[i]!;
    const text = cellText({ cells: decoded.cells, cell, type: code, texts: decoded.texts });
    // Reports have all times in nanoseconds.
    const isTime = code === TIMESTAMP;
    const value = isTime ? `${BigInt(text) * BigInt(rows.nanosPerUnit[row]!)}` : text;
    return { name, type, value };
  });
  return { kind: 'multi', values };
}

function cellText(value: {
  readonly cells: DecodedWrite['cells'];
  readonly cell: number;
  readonly type: number;
  readonly texts: readonly string[];
}): string {
  const { cells, cell, type, texts } = value;
  const lo = cells.i32[cell * 2]!;
  switch (type) {
    case VARCHAR:
      return assertDefined(texts[lo], 'the text of a value');
    case BOOLEAN:
      return measureText(lo === 1);
    case DOUBLE:
      return measureText(assertDefined(cells.f64[cell], 'a value'));
    default:
      return measureText(assertDefined(cells.i64[cell], 'a value'));
  }
}
