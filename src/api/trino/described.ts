/** Implements DESCRIBE INPUT and DESCRIBE OUTPUT for prepared statements. */

import type { Caller } from '../../base/caller.ts';
import { CATALOG } from '../../query/analyse/api.ts';
import { columnsOf, type FixedResult, sqlTypeOf, type WireType } from '../../query/execute/api.ts';
import type { PrepareOptions, QueryService } from '../../statements/api.ts';
import type { DescribedText } from './session-statement.ts';
import { trinoType } from './types.ts';

/** Throws ValidationException if the statement is wrong. */
export async function described(
  { what, sql, parameters: count }: DescribedText,
  queries: QueryService,
  { caller, ...options }: PrepareOptions & { readonly caller: Caller },
): Promise<FixedResult> {
  const { columns, parameters } = await queries.prepare(sql, caller, options);
  if (what === 'INPUT') {
    const types = new Map(parameters.map(({ name, type }) => [name, typeName(type)]));
    const rows = Array.from({ length: count }, (_, at) => [
      String(at),
      types.get(`p${at + 1}`) ?? 'bigint',
    ]);
    return { columns: columnsOf({ Position: 'bigint', Type: 'varchar' }), rows };
  }
  return {
    columns: columnsOf({
      'Column Name': 'varchar',
      Catalog: 'varchar',
      Schema: 'varchar',
      Table: 'varchar',
      Type: 'varchar',
      'Type Size': 'bigint',
      Aliased: 'boolean',
    }),
    rows: columns.map(({ name, type, origin, aliased }) => {
      const { database = '', table = '' } = origin ?? {};
      return [name, origin ? CATALOG : '', database, table, typeName(type), '0', String(aliased)];
    }),
  };
}

function typeName(type: WireType): string {
  return trinoType(sqlTypeOf(type), true).name;
}
