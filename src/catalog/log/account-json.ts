/** The JSON form of an account and its tables, in snapshots and in moves between cells. */
import type { DatabaseId, TableId } from '../../base/brand.ts';
import { PersistentMap } from '../../base/collections/persistent-map.ts';
import { LazyArray } from '../../base/text/lazy-json.ts';
import type { AccountSettings } from '../accounts/account-settings.ts';
import type { BatchLoadEntry } from '../accounts/batch-load.ts';
import type { ScheduledQueryEntry } from '../accounts/scheduled-query.ts';
import type { UserEntry } from '../accounts/user.ts';
import type { AccountEntry } from '../catalog-state.ts';
import type { RuleEntry } from '../rules/rule.ts';
import {
  type AccountKey,
  type DatabaseEntry,
  OWN_ACCOUNT,
  type TableEntry,
} from '../tables/entries.ts';
import { type SchemaJson, TableSchema } from '../tables/table-schema.ts';

type TagsJson = readonly (readonly [key: string, value: string])[];
type DatabaseJson = Omit<DatabaseEntry, 'tables' | 'tags' | 'rules'> & {
  readonly tags: TagsJson;
  /** Optional from version 14 on. They are sorted by name. */
  readonly rules?: readonly RuleEntry[];
};
export type TableJson = Omit<TableEntry, 'account' | 'schema' | 'tags' | 'isStaged'> & {
  /** The stored name of `isStaged`. */
  readonly isRestoring?: true;
  readonly account?: AccountKey;
  readonly tags: TagsJson;
  readonly schema: SchemaJson;
};

type ScheduledQueryJson = Omit<ScheduledQueryEntry, 'tags'> & { readonly tags: TagsJson };

export interface AccountJson {
  readonly databases: readonly DatabaseJson[];
  readonly account: AccountSettings;
  /** Present from version 4 on. */
  readonly scheduledQueries?: readonly ScheduledQueryJson[];
  /** Present from version 5 on. */
  readonly batchLoads?: readonly BatchLoadEntry[];
  /** Present from version 6 on. */
  readonly users?: readonly UserEntry[];
}

export function tableToJson({ schema, tags, isStaged, ...table }: TableEntry): TableJson {
  return {
    ...table,
    ...(isStaged && { isRestoring: true }),
    tags: [...tags],
    schema: schema.toJson(),
  };
}

export function tableFromJson({ isRestoring, ...table }: TableJson): TableEntry {
  const { account = OWN_ACCOUNT, tags, schema } = table;
  return {
    ...table,
    ...(isRestoring && { isStaged: true }),
    account,
    tags: new Map(tags),
    schema: TableSchema.fromJson(schema),
  };
}

export function accountToJson(part: AccountEntry) {
  return {
    databases: [...part.databases.values()].map(({ tables: _, tags, rules, ...database }) => ({
      ...database,
      tags: [...tags],
      ...(rules && { rules: rules.sortedKeys.map((name) => rules.get(name)!) }),
    })),
    account: part.settings,
    scheduledQueries: LazyArray.of(part.scheduledQueries.values(), ({ tags, ...query }) => ({
      ...query,
      tags: [...tags],
    })),
    batchLoads: new LazyArray(part.batchLoads.values()),
    users: [...part.users.values()],
  };
}

export function accountFromJson(
  json: AccountJson,
  tablesOf: (database: string) => readonly TableEntry[],
): AccountEntry {
  const databases = json.databases.map(({ rules, ...database }): [string, DatabaseEntry] => {
    const tables = tablesOf(database.name).map(({ name, id }): [string, TableId] => [name, id]);
    const entry = { ...database, tags: new Map(database.tags), tables: PersistentMap.of(tables) };
    const named = rules && PersistentMap.of(rules.map((rule) => [rule.name, rule] as const));
    return [database.name, named ? { ...entry, rules: named } : entry];
  });
  const names = json.databases.map(({ id, name }): [DatabaseId, string] => [id, name]);
  const queries = (json.scheduledQueries ?? []).map((query): [string, ScheduledQueryEntry] => [
    query.id,
    { ...query, tags: new Map(query.tags) },
  ]);
  return {
    databases: PersistentMap.of(databases),
    databaseNames: PersistentMap.of(names),
    scheduledQueries: PersistentMap.of(queries),
    batchLoads: PersistentMap.of((json.batchLoads ?? []).map((task) => [task.id, task] as const)),
    settings: json.account,
    users: PersistentMap.of((json.users ?? []).map((user) => [user.name, user] as const)),
  };
}
