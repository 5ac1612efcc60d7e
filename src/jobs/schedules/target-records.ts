/**
 * Turns rows of a scheduled query's result into records of its target table, by the rules of
 * TimestreamConfiguration in the API:
 *
 *     row ──► dimensions, time ──┬─ multi   one record with all attributes
 *                                └─ mixed   one for each mapping that is for the row
 *
 * The name of a measure is the mapping's TargetMeasureName, else its MeasureName, else the name in
 * the row or that of the column. NULL values are left out, and so is a record that has nothing
 * else.
 */

import type { MixedMapping, ScalarValueType, ScheduledTarget } from '../../catalog/api.ts';
import { UNNAMED } from '../../codecs/columns/api.ts';
import type { TypedRecord } from '../../ingest/api.ts';
import {
  BIGINT,
  BOOLEAN,
  DOUBLE,
  MeasureShapes,
  type MeasureValue,
  RecentSeries,
  readValue,
  typeCode,
} from '../../ingest/api.ts';
import { Cells } from '../../memory/api.ts';
import type { ResultColumn } from '../../query/analyse/api.ts';
import { type ResultRow, scalarText } from '../../query/execute/api.ts';
import { parseTimestamp } from '../../query/functions/api.ts';
import { attributeName, mappingsOf } from '../measure-mappings.ts';

interface BoundMapping extends MixedMapping {
  readonly sources: readonly { readonly column: string; readonly type: ScalarValueType }[];
  readonly shapes: MeasureShapes;
}

/** Thrown when a row cannot become a record; the message says why. */
export class InvalidRowError extends Error {
  override readonly name = 'InvalidRowError';
}

export class TargetRecords {
  readonly #target: ScheduledTarget;
  readonly #columns: readonly ResultColumn[];
  readonly #columnIndexes: ReadonlyMap<string, number>;
  readonly #mappings: readonly BoundMapping[];
  readonly #series: RecentSeries;

  constructor(target: ScheduledTarget, columns: readonly ResultColumn[]) {
    this.#target = target;
    this.#columns = columns;
    this.#mappings = mappingsOf(target).map(bound);
    this.#series = new RecentSeries(target.dimensionMappings.map(({ name }) => name));
    this.#columnIndexes = new Map(columns.map(({ name }, at) => [name, at]));
  }

  /** Returns the records of a row, of which there is at least one. Throws InvalidRowError. */
  of(row: ResultRow): readonly TypedRecord[] {
    const { timeColumn, dimensionMappings, measureNameColumn } = this.#target;
    const time = this.#value(row, timeColumn, 'TIMESTAMP');
    if (typeof time !== 'bigint')
      throw new InvalidRowError(`The time column ${timeColumn} is NULL.`);
    const rowMeasure = measureNameColumn && this.#text(row, measureNameColumn);
    if (measureNameColumn !== undefined && rowMeasure === undefined) {
      throw new InvalidRowError(`The measure name column ${measureNameColumn} is NULL.`);
    }
    const dimensions = dimensionMappings.map(({ name }) => this.#text(row, name) ?? null);
    const records = this.#mappings.flatMap((mapping) => {
      const { targetMeasureName, measureName = rowMeasure, sourceColumn = '', sources } = mapping;
      if (rowMeasure !== undefined && measureName !== rowMeasure) return [];
      const { shape, values } = mapping.shapes.present(
        sources.map(({ column, type }) => this.#value(row, column, type)),
      );
      if (values.length === 0) return [];
      const series = this.#series.of(targetMeasureName ?? measureName ?? sourceColumn, dimensions);
      return { series, shape, values, time };
    });
    if (records.length === 0) throw new InvalidRowError('All measures of the row are NULL.');
    return records;
  }

  #value(row: ResultRow, column: string, type: ScalarValueType): MeasureValue | null {
    const at = this.#columnIndexes.get(column) ?? -1;
    const own = row[at] ?? null;
    if (typeof own === 'object') return null;
    const isOfType = this.#columns[at]!.type.kind === type.toLowerCase();
    const value = isOfType ? own : PARSERS[type](this.#text(row, column)!);
    if (value !== undefined && (typeof value !== 'number' || Number.isFinite(value))) return value;
    throw new InvalidRowError(
      `The value ${this.#text(row, column)} of ${column} cannot be stored.`,
    );
  }

  /** Returns undefined for NULL and for values that are not scalars. */
  #text(row: ResultRow, column: string): string | undefined {
    const at = this.#columnIndexes.get(column) ?? -1;
    const type = this.#columns[at]?.type;
    return type && scalarText(row[at] ?? null, type);
  }
}

/** Integers may become doubles, and a column may have got another type since the query was created. */
const PARSERS: Readonly<Record<ScalarValueType, (text: string) => MeasureValue | undefined>> = {
  VARCHAR: (text) => text,
  TIMESTAMP: (text) => parseTimestamp(text),
  DOUBLE: (text) => (isRead(text, DOUBLE) ? CELL.f64[0] : undefined),
  BIGINT: (text) => (isRead(text, BIGINT) ? CELL.i64[0] : undefined),
  BOOLEAN: (text) => (isRead(text, BOOLEAN) ? CELL.i32[0] === 1 : undefined),
};
const CELL = new Cells(1);

function isRead(text: string, type: number): boolean {
  const bytes = Buffer.from(text);
  return readValue(bytes, 0, bytes.length, { cells: CELL, cell: 0, type });
}

function bound(mapping: MixedMapping): BoundMapping {
  const { measureValueType, sourceColumn = '', multiMeasureAttributeMappings = [] } = mapping;
  const sources =
    measureValueType === 'MULTI'
      ? multiMeasureAttributeMappings.map((each) => ({
          name: attributeName(each),
          column: each.sourceColumn,
          type: each.measureValueType,
        }))
      : [{ name: UNNAMED, column: sourceColumn, type: measureValueType }];
  const shapes = new MeasureShapes(
    sources.map(({ name, type }) => ({ name, type: typeCode(type) })),
  );
  return { ...mapping, sources, shapes };
}
