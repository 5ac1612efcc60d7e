/** Implements DESCRIBE INPUT and DESCRIBE OUTPUT for prepared statements. */
import type { Caller } from '../../base/caller.ts';
import { CATALOG } from '../../query/analyse/api.ts';
import type { QueryService } from '../../query/execute/api.ts';
import type { DescribedText } from './session-statement.ts';
import { trinoType, type WireType } from './types.ts';

interface Description {
  /** Names of the columns with their types, as the query service has them. */
  readonly columns: Readonly<Record<string, string>>;
  readonly rows: readonly (readonly (string | number | boolean)[])[];
}

/** Throws ValidationException if the statement is wrong. */
export function described(
  { what, sql, parameters: count }: DescribedText,
  deps: {
    readonly caller: Caller;
    readonly queries: QueryService;
    readonly schema: string | undefined;
  },
): Description {
  const { columns, parameters } = deps.queries.prepare(sql, deps.caller, deps);
  if (what === 'INPUT') {
    const types = new Map(parameters.map(({ name, type }) => [name, shown(type)]));
    const rows = Array.from({ length: count }, (_, at) => [
      at,
      types.get(`p${at + 1}`) ?? 'bigint',
    ]);
    return { columns: { Position: 'BIGINT', Type: 'VARCHAR' }, rows };
  }
  return {
    columns: {
      'Column Name': 'VARCHAR',
      Catalog: 'VARCHAR',
      Schema: 'VARCHAR',
      Table: 'VARCHAR',
      Type: 'VARCHAR',
      'Type Size': 'BIGINT',
      Aliased: 'BOOLEAN',
    },
    rows: columns.map(({ name, type, origin, aliased }) => {
      const { database = '', table = '' } = origin ?? {};
      return [name, origin ? CATALOG : '', database, table, shown(type), 0, aliased];
    }),
  };
}

function shown(type: WireType): string {
  return trinoType(type, true).name;
}
