/** Decides and applies what an update of a table does to its kind. */
import { type ServiceError, validation } from '../../base/errors.ts';
import type { UpdateTable } from '../catalog.ts';
import type { TableEntry } from '../tables/entries.ts';
import type { TableSchema } from '../tables/table-schema.ts';
import type { TableTraits } from './table-traits.ts';

/** The part of the operation that changes the kind. */
interface KindChange {
  readonly traits?: TableTraits;
}

/** Returns undefined if the kind stays, or an error if the kind does not allow the update. */
export function decideKindChange(
  table: TableEntry,
  { retention, traits }: UpdateTable,
): KindChange | ServiceError | undefined {
  const { hasTime, hasPrimaryKey, keepsEqualRows } = table.schema.kind;
  if (table.view && traits) return validation('Rows are not written to a view.');
  const isShorter = retention && retention.magneticDays < table.retention.magneticDays;
  if (!hasTime && (isShorter || traits?.futureHours))
    return validation('The rows of a lookup table have no time, and never expire.');
  if (hasPrimaryKey && traits?.isAppendOnly)
    return validation('A table with a primary key cannot be append-only.');
  if (keepsEqualRows && traits?.isAppendOnly === false) {
    return validation(
      'A table stays append-only, because its rows may share keys. Copy them to a new table.',
    );
  }
  return traits && { traits };
}

export function changedSchema(schema: TableSchema, { traits }: KindChange): TableSchema {
  return traits ? schema.withTraits(traits) : schema;
}
