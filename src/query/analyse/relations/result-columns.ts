/** The columns of a statement's result, in types that its destination has. */
import type * as ast from '../../parse/ast.ts';
import type { Analysis } from '../analysis.ts';
import { coerce } from '../build.ts';
import { type AnalysedRelation, columnExpression } from '../environment.ts';
import { analysisError } from '../errors.ts';
import { instantOf } from '../expressions/instants.ts';
import type { ColumnOrigin } from '../scope.ts';
import type { Column, ComputedColumn, Relation } from '../typed.ts';
import { containsZone, displayType, hasTrait, type ResultColumn, withoutZones } from '../types.ts';
import { columnsWithArrival } from './arrival-order.ts';

/** A column of a result. The name is the alias, the column's own name, or `_colN`. */
export interface OutputColumn extends ResultColumn {
  readonly column: Column;
  /** The table's column, if the result's column is just a column of a table. */
  readonly origin?: ColumnOrigin;
  readonly aliased: boolean;
  /** Present if it is the time of appended rows, as in Field. */
  readonly arrival?: Column;
}

/**
 * What becomes of a time with a zone: a view and a Trino client keep it, a table and Arrow or
 * Parquet get its instant, and CSV and the Timestream API show its local time.
 */
export type Destination = 'client' | 'csv' | 'parquet' | 'table' | 'view';

const NESTED_ZONE =
  'Arrow and Parquet cannot have a time with a zone in an array or a row. ' +
  'Leave out AT TIME ZONE for its instant, or CAST it to timestamp for its local time';

export function resultColumns(
  { relation, fields }: AnalysedRelation,
  destination: Destination,
  analysis: Analysis,
  at: ast.Position,
): { readonly relation: Relation; readonly columns: readonly OutputColumn[] } {
  const additions: ComputedColumn[] = [];
  const isInstant = () =>
    destination === 'client' ? analysis.seesInstants : destination !== 'csv';
  const converted = (column: Column): Column => {
    if (!containsZone(column.type) || destination === 'view') return column;
    if (destination === 'client' && analysis.hasTimeZones) return column;
    if (isInstant() && column.type.kind !== 'timestamptz' && destination !== 'table')
      throw analysisError(at, NESTED_ZONE);
    const zoned = columnExpression(column);
    const type = withoutZones(column.type);
    const expression = coerce(isInstant() ? instantOf(zoned) : zoned, type);
    const plain = analysis.column(expression.type);
    additions.push({ column: plain, expression });
    return plain;
  };
  const columns = fields.map((field, position): OutputColumn => {
    const { name = `_col${position}`, origin, arrival, aliased = false } = field;
    if (!hasTrait(field.column.type, 'returnable')) {
      const text = `A column of type ${displayType(field.column.type)} cannot be returned by a query`;
      throw analysisError(at, text);
    }
    const column = converted(field.column);
    const isMarked = destination === 'client' && column !== field.column;
    const type =
      isMarked && column.type.kind === 'timestamp'
        ? ({ ...column.type, clock: isInstant() ? 'utc' : 'local' } as const)
        : column.type;
    return { name, type, column, aliased, ...(origin && { origin }), ...(arrival && { arrival }) };
  });
  if (additions.length === 0) return { relation, columns };
  const outputs = columnsWithArrival(columns);
  return { relation: extended(relation, additions, outputs), columns };
}

/** The conversions go into the select list, so that ORDER BY remains the last step. */
function extended(
  relation: Relation,
  additions: readonly ComputedColumn[],
  columns: readonly Column[],
): Relation {
  switch (relation.kind) {
    case 'with':
      return { ...relation, input: extended(relation.input, additions, columns) };
    case 'project':
      return extended(relation.input, additions, columns);
    case 'sort': {
      const input: Relation = { kind: 'extend', input: relation.input, additions };
      return { kind: 'project', input: { ...relation, input }, columns };
    }
    default:
      return { kind: 'project', input: { kind: 'extend', input: relation, additions }, columns };
  }
}
