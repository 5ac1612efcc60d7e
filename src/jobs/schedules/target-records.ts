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
import type { ResultColumn } from '../../query/analyse/api.ts';
import { type ResultRow, scalarText } from '../../query/execute/api.ts';
import { parseTimestamp } from '../../query/functions/api.ts';
import { attributeName, mappingsOf } from '../measure-mappings.ts';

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
  readonly #columns: readonly ResultColumn[];
  readonly #columnIndexes: ReadonlyMap<string, number>;

  constructor(target: ScheduledTarget, columns: readonly ResultColumn[]) {
    this.#target = target;
    this.#columns = columns;
    this.#columnIndexes = new Map(columns.map(({ name }, at) => [name, at]));
  }

  /** Returns the records of a row, of which there is at least one. Throws InvalidRowError. */
  of(row: ResultRow): readonly TargetRecord[] {
    const { timeColumn, dimensionMappings, measureNameColumn } = this.#target;
    const time = this.#nanos(row, timeColumn);
    if (time === undefined) throw new InvalidRowError(`The time column ${timeColumn} is NULL.`);
    const rowMeasure = measureNameColumn && this.#text(row, measureNameColumn);
    if (measureNameColumn !== undefined && rowMeasure === undefined) {
      throw new InvalidRowError(`The measure name column ${measureNameColumn} is NULL.`);
    }
    const common = {
      Dimensions: dimensionMappings.flatMap(({ name }) => {
        const value = this.#text(row, name);
        return value === undefined ? [] : [{ Name: name, Value: value }];
      }),
      Time: time,
    };
    const records = mappingsOf(this.#target)
      .filter(
        ({ measureName }) => rowMeasure === undefined || (measureName ?? rowMeasure) === rowMeasure,
      )
      .flatMap((mapping) => this.#measure(row, mapping, rowMeasure))
      .map((measure) => ({ ...common, ...measure }));
    if (records.length === 0) throw new InvalidRowError('All measures of the row are NULL.');
    return records;
  }

  #measure(
    row: ResultRow,
    mapping: MixedMapping,
    rowMeasure: string | undefined,
  ): readonly Omit<TargetRecord, 'Dimensions' | 'Time'>[] {
    const { measureValueType: type, sourceColumn = '' } = mapping;
    const MeasureName =
      mapping.targetMeasureName ?? mapping.measureName ?? rowMeasure ?? sourceColumn;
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

  #measured(row: ResultRow, column: string, type: ScalarValueType): string | undefined {
    if (type === 'TIMESTAMP') return this.#nanos(row, column);
    const value = this.#text(row, column);
    if (value === undefined) return undefined;
    if (type === 'DOUBLE' && !Number.isFinite(Number(value))) {
      throw new InvalidRowError(`The value ${value} of ${column} cannot be stored.`);
    }
    return value;
  }

  /** Returns a timestamp as nanoseconds since the epoch. */
  #nanos(row: ResultRow, column: string): string | undefined {
    const at = this.#columnIndexes.get(column) ?? -1;
    if (this.#columns[at]?.type.kind === 'timestamp') return row[at]?.toString();
    // The column may have had another type when the scheduled query was created.
    const text = this.#text(row, column);
    return text === undefined ? undefined : String(parseTimestamp(text));
  }

  /** Returns undefined for NULL and for values that are not scalars. */
  #text(row: ResultRow, column: string): string | undefined {
    const at = this.#columnIndexes.get(column) ?? -1;
    const type = this.#columns[at]?.type;
    return type && scalarText(row[at] ?? null, type);
  }
}
