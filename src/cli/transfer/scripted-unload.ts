/**
 * Recognizes the exports of AWS's migration scripts (`awslabs/amazon-timestream-tools`). They unload
 * `SELECT *` of a table, and append columns of their own:
 *
 *     device, site, measure_name, time, celsius, state,   time_ns, partition_date
 *     └ dimensions ┘                    └── measures ─┘   └── not in the table ──┘
 *
 * Timestream lists the dimensions first, so the roles of the columns need not be guessed.
 */
import { STORED_TYPES, type StoredType } from '../../base/types.ts';
import type { Mapping, TableColumn } from '../../import/api.ts';
import { exactMapping } from './table-description.ts';
import { SINGLE_MEASURE } from './target-table.ts';

/** An entry of the metadata file of an UNLOAD. */
export interface UnloadedColumn {
  readonly Name: string;
  readonly Type?: { readonly ScalarType?: string };
}

/** Takes the columns of each statement. Returns undefined unless all have the layout of a script. */
export function scriptedMapping(
  statements: readonly (readonly UnloadedColumn[])[],
): Mapping | undefined {
  const columns = new Map<string, TableColumn>();
  for (const own of statements.map(tableColumns)) {
    if (own === undefined) return undefined;
    for (const column of own) {
      const { type, isDimension } = columns.get(column.name) ?? column;
      if (type !== column.type || isDimension !== column.isDimension) return undefined;
      columns.set(column.name, column);
    }
  }
  return exactMapping({ database: '', table: '' }, [...columns.values()], 'time');
}

function tableColumns(unloaded: readonly UnloadedColumn[]): readonly TableColumn[] | undefined {
  const all = unloaded.map(({ Name: name, Type }) => {
    return { name, type: Type?.ScalarType?.toLowerCase() as StoredType };
  });
  const typeOf = (name: string) => all.find((column) => column.name === name)?.type;
  let end = all.length;
  const dropLast = (isAdded: (name: string) => boolean, type: StoredType): boolean => {
    const last = all[end - 1];
    if (last?.type !== type || !isAdded(last.name)) return false;
    end--;
    return true;
  };
  dropLast((name) => name === 'partition_date', 'varchar');
  // One script appends the time as `nanoseconds`, and the other each timestamp `x` as `x_ns`.
  const isTimeAsText = (name: string) =>
    name.endsWith('_ns') && typeOf(name.slice(0, -3)) === 'timestamp';
  if (!dropLast((name) => name === 'nanoseconds', 'bigint'))
    while (dropLast(isTimeAsText, 'varchar'));
  const own = all.slice(0, end);
  const nameAt = own.findIndex(({ name }) => name === 'measure_name');
  const isScripted = end < all.length && nameAt > 0 && own[nameAt + 1]?.name === 'time';
  if (!isScripted || !own.every(({ type }) => STORED_TYPES.includes(type))) return undefined;
  return own.flatMap(({ name, type }, at) => {
    const isDimension = at < nameAt && type === 'varchar' && !name.startsWith(SINGLE_MEASURE);
    return at === nameAt || at === nameAt + 1 ? [] : { name, type, isDimension };
  });
}
