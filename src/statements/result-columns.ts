/** The results of statements that change something, each of which has one row. */

import { assertDefined } from '../base/assert.ts';
import type { AnalysedChange, Definition, Insertion, NamedChange } from '../query/analyse/api.ts';
import { noteOn } from '../query/analyse/api.ts';
import { columnsOf, type FixedResult } from '../query/execute/api.ts';
import type { AnyStatement } from '../query/parse/api.ts';
import type { Committed } from '../transactions/api.ts';

/** The columns of the result of a statement that alters a table, which is always true. */
export const ALTER_COLUMNS: FixedResult['columns'] = [
  { name: 'result', type: { kind: 'boolean' } },
];

export function mutationColumns(change: AnalysedChange | NamedChange): FixedResult['columns'] {
  const altersTable = change.kind === 'drop-measure' || change.kind === 'set-data-type';
  return altersTable ? ALTER_COLUMNS : countColumns(change);
}

export function insertColumns({ returnsId, creates }: Insertion): FixedResult['columns'] {
  return [...countColumns({ kind: 'insert', returnsId }), ...noteColumns(creates)];
}

export function definitionColumns(definition: Definition): FixedResult['columns'] {
  return [...ALTER_COLUMNS, ...noteColumns(definition)];
}

/** The result of a definition has a last column `note` only if there is something to say. */
function noteColumns(definition: Definition | undefined): FixedResult['columns'] {
  return noteOn(definition) === undefined ? [] : columnsOf({ note: 'varchar' });
}

/**
 * Returns the result of a statement that has committed before, from its syntax alone. Its own
 * change, or a later one, may keep it from being analysed again.
 */
export function repeatedResult(statement: AnyStatement, committed: Committed): FixedResult {
  const columns = 'returnsId' in statement ? countColumns(statement) : ALTER_COLUMNS;
  return { columns, rows: [resultRow(columns, committed)] };
}

function countColumns({ kind, returnsId }: { readonly kind: string; readonly returnsId: boolean }) {
  return columnsOf({
    rows: 'bigint',
    ...(kind === 'undo-import' && { restored_rows: 'bigint' }),
    ...(returnsId && { mutation_id: 'varchar' }),
  });
}

export function resultRow(
  columns: FixedResult['columns'],
  { id, rows, restoredRows }: Committed,
): readonly string[] {
  const values = new Map([
    ['rows', String(rows)],
    ['restored_rows', String(restoredRows)],
    ['mutation_id', id],
    ['result', 'true'],
  ]);
  return columns.map(({ name }) => assertDefined(values.get(name), `column ${name}`));
}
