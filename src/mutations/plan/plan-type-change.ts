/**
 * Plans SET DATA TYPE as an UPDATE that moves the values into a column of the new type. That column
 * exists only for this statement until the commit, which also changes the schema.
 *
 *     column     SET <new column> = CAST(x …) WHERE x IS NOT NULL
 *     measure    SET measure_value::new = CAST(…), measure_value::old = NULL WHERE measure_name = …
 */

import { assert, assertDefined } from '../../base/assert.ts';
import { validation } from '../../base/errors.ts';
import { FORMER_NAMES_MAX } from '../../base/limits/catalog.ts';
import { quotedName, quotedText } from '../../base/text/sql-quotes.ts';
import type { StoredType } from '../../base/types.ts';
import type { TableEntry, TableSchema, TypeChange } from '../../catalog/api.ts';
import { analyse, type NamedChange } from '../../query/analyse/api.ts';
import { qualifiedName } from '../../query/execute/api.ts';
import { type Change, type Expression, parseStatement } from '../../query/parse/api.ts';
import type { PlanContext } from '../../query/plan/api.ts';
import { CatalogLookup } from '../../query/resolve/api.ts';
import { type SelectedRows, selectedRows } from './selected-rows.ts';

/** No client can use this name, because of its prefix. */
const NEW_COLUMN = 'ts_converted';

interface Conversion {
  readonly typeChange: TypeChange;
  readonly before: StoredType;
  /** A schema with both the old and the new column. */
  readonly schema: TableSchema;
  /** The parts of the UPDATE. Its first assignment is that of the new value. */
  readonly assignments: string;
  readonly where: string;
}

interface PlannedTypeChange {
  readonly steps: readonly SelectedRows[];
  readonly typeChange?: TypeChange;
  readonly warning?: string;
}

/** Has no steps if the measure has the type already. Throws ValidationException. */
export function planTypeChange(
  { target, conversion }: NamedChange,
  table: TableEntry,
  { state }: CatalogLookup,
  context: PlanContext,
): PlannedTypeChange {
  const {
    type,
    statement: { using },
  } = assertDefined(conversion, 'a conversion');
  const found = conversionOf(table, target, type);
  if (found === undefined && using === undefined) return { steps: [] };
  if (found === undefined)
    throw validation(`'${target}' has the type ${type} already. UPDATE changes its values`);
  const { typeChange, before, schema, assignments, where } = found;
  const parsed = parseStatement(`UPDATE ${qualifiedName(table)} SET ${assignments} WHERE ${where}`);
  assert(parsed.kind === 'update', 'an UPDATE');
  const [first, ...others] = parsed.assignments;
  const update: Change = using
    ? {
        ...parsed,
        assignments: [{ ...first!, value: using }, ...others],
        where: typeChange.kind === 'column' ? orNotNull(parsed.where, using) : parsed.where,
      }
    : parsed;
  const tables = state.tables.with(table.id, { ...table, schema });
  const lookup = new CatalogLookup(
    { ...state, tables },
    { require: () => {} },
    { viewsAs: 'stored' },
  );
  const analysed = analyse(update, lookup);
  assert(analysed.kind === 'change', 'an UPDATE changes rows');
  if (analysed.query.parameters.length > 0) throw validation('USING cannot have parameters');
  const step = selectedRows(analysed.change, lookup, context);
  const planned = { steps: [{ ...step, isConversion: true as const }], typeChange };
  if (using || before !== 'double' || type !== 'bigint') return planned;
  const warning = `Any fractions of '${target}' have been rounded. USING chooses the conversion, and avoids this warning.`;
  return { ...planned, warning };
}

/** USING may give a value to a row that has none. */
function orNotNull(condition: Expression, value: Expression): Expression {
  const { at } = value;
  const hasValue = { kind: 'not', operand: { kind: 'is-null', operand: value, at }, at } as const;
  return { kind: 'logical', operator: 'or', operands: [condition, hasValue], at };
}

/** Without a CAST, UPDATE refuses a bigint that a double cannot hold. */
function convertedText(value: string, from: StoredType, to: StoredType): string {
  return from === 'bigint' && to === 'double' ? value : `CAST(${value} AS ${to})`;
}

function conversionOf(
  { id: table, schema }: TableEntry,
  written: string,
  type: StoredType,
): Conversion | undefined {
  const folded = written.toLowerCase();
  const isMeasureName = schema.column(written) === undefined && schema.measures.get(written)?.type;
  const column =
    schema.column(written) ?? schema.columns.find(({ name }) => name.toLowerCase() === folded);
  const before = isMeasureName && isMeasureName !== 'multi' ? isMeasureName : undefined;
  if (before !== undefined) {
    if (type === before) return undefined;
    if (type === 'timestamp') throw validation('A single measure cannot have the type timestamp');
    const typeChange = { table, kind: 'measure', name: written, type } as const;
    return {
      typeChange,
      before,
      schema: schema.retyped(typeChange),
      assignments: `measure_value::${type} = ${convertedText(`measure_value::${before}`, before, type)}, measure_value::${before} = NULL`,
      where: `measure_name = ${quotedText(written)}`,
    };
  }
  if (column === undefined) throw validation(`Column '${written}' does not exist`);
  const { name } = column;
  if (column.kind === 'measure_value') {
    throw validation(`Column '${name}' is shared by many measure names. Name one of those instead`);
  }
  if (column.kind !== 'multi') {
    throw validation(
      `Only measures can change their type, and '${name}' is part of the key of each row`,
    );
  }
  if (type === column.type) return undefined;
  if (schema.formerNames.size + schema.droppedCount >= FORMER_NAMES_MAX) {
    throw validation(
      `A table can have at most ${FORMER_NAMES_MAX} former names and dropped or converted columns.`,
    );
  }
  return {
    typeChange: { table, kind: 'column', name, type, keepsPosition: true },
    before: column.type,
    schema: schema.extended({ measures: [], attributes: [{ name: NEW_COLUMN, type }] }),
    assignments: `${NEW_COLUMN} = ${convertedText(quotedName(name), column.type, type)}`,
    where: `${quotedName(name)} IS NOT NULL`,
  };
}
