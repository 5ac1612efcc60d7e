/**
 * Applies the `visibility` of an object, for readers that use SQL and for those that decode columns
 * themselves. Both read the hidden columns that name the load of a row
 * (base/rows/hidden-columns.ts).
 */
import { LOAD_COLUMN_ID, REPLACED_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { viewOf } from '../../engine/api.ts';
import type { Visibility } from '../../tiles/api.ts';
import { type ColumnContent, type ObjectColumn, objectColumn } from '../format/object-layout.ts';
import type { ObjectReader } from './object-reader.ts';
import { textLiterals } from './sql-text.ts';

export const LOAD: ColumnContent = { kind: 'measure', columnId: LOAD_COLUMN_ID, type: 'varchar' };
export const REPLACED_BY: ColumnContent = { ...LOAD, columnId: REPLACED_COLUMN_ID };

/** Returns conditions on stored columns, all of which a visible row satisfies. None is ever NULL. */
export function visibilityConditions({
  uncommitted,
  isOfReplacedRows,
}: Visibility): readonly { readonly column: ObjectColumn; readonly text: string }[] {
  const condition = (holds: ColumnContent, operator: 'IN' | 'NOT IN') => {
    const column = objectColumn(holds);
    const text = `coalesce(${column.name}, '') ${operator} (${textLiterals(uncommitted)})`;
    return { column, text };
  };
  return [condition(LOAD, 'NOT IN'), ...(isOfReplacedRows ? [condition(REPLACED_BY, 'IN')] : [])];
}

/** Resolves with a flag for each row of the file, which is 1 if the row is not visible. */
export async function invisibleRows(
  file: ObjectReader,
  { uncommitted, isOfReplacedRows }: Visibility,
): Promise<Uint8Array> {
  const loads = new Set(uncommitted);
  const flags = new Uint8Array(file.rows).fill(isOfReplacedRows ? 1 : 0);
  const mark = async (column: ColumnContent, flag: number) => {
    for (const group of file.groupsWith(column)) {
      const texts = viewOf(await file.read(group, column), 'varchar');
      const indexes = texts.encoded?.indexes;
      let [index, isListed] = [-1, false];
      for (let row = 0; row < texts.rows; row++) {
        if (texts.isNull(row)) continue;
        const own = indexes?.[row] ?? row;
        if (own !== index) [index, isListed] = [own, loads.has(texts.text(row))];
        if (isListed) flags[group.from + row] = flag;
      }
    }
  };
  if (isOfReplacedRows) await mark(REPLACED_BY, 0);
  await mark(LOAD, 1);
  return flags;
}
