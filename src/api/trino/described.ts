/** Implements DESCRIBE INPUT and DESCRIBE OUTPUT for prepared statements. */
import type { Caller } from '../../base/caller.ts';
import { CATALOG } from '../../query/analyse/api.ts';
import { type QueryService, sqlTypeOf, type WireType } from '../../query/execute/api.ts';
import type { DescribedText } from './session-statement.ts';
import { trinoType } from './types.ts';

interface Description {
  /** The types of the columns, by name. */
  readonly columns: Readonly<Record<string, 'varchar' | 'bigint' | 'boolean'>>;
  readonly rows: readonly (readonly (string | number | boolean)[])[];
}

/** Throws ValidationException if the statement is wrong. */
export async function described(
  { what, sql, parameters: count }: DescribedText,
  deps: {
    readonly caller: Caller;
    readonly queries: QueryService;
    readonly schema: string | undefined;
  },
): Promise<Description> {
  const { columns, parameters } = await deps.queries.prepare(sql, deps.caller, deps);
  if (what === 'INPUT') {
    const types = new Map(parameters.map(({ name, type }) => [name, typeName(type)]));
    const rows = Array.from({ length: count }, (_, at) => [
      at,
      types.get(`p${at + 1}`) ?? 'bigint',
    ]);
    return { columns: { Position: 'bigint', Type: 'varchar' }, rows };
  }
  return {
    columns: {
      'Column Name': 'varchar',
      Catalog: 'varchar',
      Schema: 'varchar',
      Table: 'varchar',
      Type: 'varchar',
      'Type Size': 'bigint',
      Aliased: 'boolean',
    },
    rows: columns.map(({ name, type, origin, aliased }) => {
      const { database = '', table = '' } = origin ?? {};
      return [name, origin ? CATALOG : '', database, table, typeName(type), 0, aliased];
    }),
  };
}

function typeName(type: WireType): string {
  return trinoType(sqlTypeOf(type), true).name;
}
