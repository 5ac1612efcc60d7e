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
import { parseTimestamp } from '../../query/functions/api.ts';
import { attributeName, mappingsOf } from '../measure-mappings.ts';

export interface SourceColumn {
  readonly name: string;
  /** The type in the API's words, such as `DOUBLE`; undefined when it is not scalar. */
  readonly type: string | undefined;
}

/** A row's values as API strings. NULL and non-scalar values are undefined. */
export type SourceRow = readonly (string | undefined)[];

/** A record as WriteRecords takes it. */
export interface TargetRecord {
  readonly Dimensions: readonly { readonly Name: string; readonly Value: string }[];
  readonly MeasureName: string;
  readonly MeasureValueType: string;
  readonly MeasureValue?: string;
  readonly MeasureValues?: readonly {
    readonly Name: string;
    readonly Value: string;
    readonly Type: string;
  }[];
  readonly Time: string;
}

/** Thrown when a row cannot become a record; the message says why. */
export class InvalidRowError extends Error {
  override readonly name = 'InvalidRowError';
}

export class TargetRecords {
  readonly #target: ScheduledTarget;
  readonly #columnIndexes: ReadonlyMap<string, number>;

  constructor(target: ScheduledTarget, columns: readonly SourceColumn[]) {
    this.#target = target;
    this.#columnIndexes = new Map(columns.map(({ name }, at) => [name, at]));
  }

  /** Returns the records of a row, of which there is at least one. Throws InvalidRowError. */
  of(row: SourceRow): readonly TargetRecord[] {
    const { timeColumn, dimensionMappings, measureNameColumn } = this.#target;
    const time = this.#value(row, timeColumn);
    if (time === undefined) throw new InvalidRowError(`The time column ${timeColumn} is NULL.`);
    const named = measureNameColumn && this.#value(row, measureNameColumn);
    if (measureNameColumn !== undefined && named === undefined) {
      throw new InvalidRowError(`The measure name column ${measureNameColumn} is NULL.`);
    }
    const common = {
      Dimensions: dimensionMappings.flatMap(({ name }) => {
        const value = this.#value(row, name);
        return value === undefined ? [] : [{ Name: name, Value: value }];
      }),
      Time: String(parseTimestamp(time)),
    };
    const records = mappingsOf(this.#target)
      .filter(({ measureName }) => named === undefined || (measureName ?? named) === named)
      .flatMap((mapping) => this.#measure(row, mapping, named))
      .map((measure) => ({ ...common, ...measure }));
    if (records.length === 0) throw new InvalidRowError('All measures of the row are NULL.');
    return records;
  }

  #measure(
    row: SourceRow,
    mapping: MixedMapping,
    named: string | undefined,
  ): readonly Omit<TargetRecord, 'Dimensions' | 'Time'>[] {
    const { measureValueType: type, sourceColumn = '' } = mapping;
    const MeasureName = mapping.targetMeasureName ?? mapping.measureName ?? named ?? sourceColumn;
    if (type !== 'MULTI') {
      const value = this.#measured(row, sourceColumn, type);
      return value === undefined
        ? []
        : [{ MeasureName, MeasureValueType: type, MeasureValue: value }];
    }
    const values = (mapping.multiMeasureAttributeMappings ?? []).flatMap((attribute) => {
      const { sourceColumn, measureValueType: Type } = attribute;
      const Value = this.#measured(row, sourceColumn, Type);
      return Value === undefined ? [] : [{ Name: attributeName(attribute), Value, Type }];
    });
    return values.length === 0
      ? []
      : [{ MeasureName, MeasureValueType: type, MeasureValues: values }];
  }

  #measured(row: SourceRow, column: string, type: ScalarValueType): string | undefined {
    const value = this.#value(row, column);
    if (value === undefined) return undefined;
    if (type === 'TIMESTAMP') return String(parseTimestamp(value));
    if (type === 'DOUBLE' && !Number.isFinite(Number(value))) {
      throw new InvalidRowError(`The value ${value} of ${column} cannot be stored.`);
    }
    return value;
  }

  #value(row: SourceRow, column: string): string | undefined {
    return row[this.#columnIndexes.get(column) ?? -1];
  }
}
