/** Applies operations to the state of one account: databases, tables, tags and so on. */
import { assert, assertDefined, assertNever } from '../base/assert.ts';
import type { DatabaseId, TableId, TileId } from '../base/brand.ts';
import { PersistentMap } from '../base/collections/persistent-map.ts';
import { emptyTree } from '../tiles/api.ts';
import { foldBatchLoads } from './accounts/fold-batch-loads.ts';
import { foldScheduledQueries, scheduledQueryOf } from './accounts/fold-scheduled-queries.ts';
import { type AccountState, databaseOf, tableOf, withTable } from './catalog-state.ts';
import { changedSchema } from './kinds/kind-changes.ts';
import type {
  AccountOperation,
  DatabaseCreated,
  TableAltered,
  TableCreated,
  TableStaged,
  TableUpdated,
  TagsChanged,
  ViewCreated,
} from './operations.ts';
import type { DatabaseEntry, TableEntry } from './tables/entries.ts';
import { TableSchema } from './tables/table-schema.ts';
import { tagsOf, withTags } from './tables/tags.ts';
import {
  updatedView,
  withDependencies,
  withViewDefined,
  withViewUnlinked,
} from './views/fold-definitions.ts';

export function changedAccount(state: AccountState, operation: AccountOperation): AccountState {
  switch (operation.kind) {
    case 'database-created':
      return createDatabase(state, operation);
    case 'database-updated': {
      const { retention: before, ...database } = databaseOf(state, operation.id);
      const { kmsKeyArn, retention = before, atMs: updatedMs } = operation;
      const changes = { kmsKeyArn, updatedMs, ...(retention && { retention }) };
      return withDatabase(state, { ...database, ...changes });
    }
    case 'database-deleted':
      return deleteDatabase(state, operation.id);
    case 'table-created':
      return createTable(state, operation);
    case 'view-created':
      return createView(state, operation);
    case 'table-staged':
      return stageTable(state, operation);
    case 'table-updated':
      return withTable(
        state,
        updatedTable(updatedView(tableOf(state, operation.id), operation), operation),
      );
    case 'table-altered':
      return alterTable(state, operation);
    case 'table-deleted':
      return deleteTable(state, operation.id);
    case 'table-dropped': {
      const table = {
        ...withDependencies(state, tableOf(state, operation.id)),
        droppedMs: operation.atMs,
      };
      return withTable(withoutTableName(state, table), table);
    }
    case 'table-published': {
      const { droppedMs, isStaged, ...table } = tableOf(state, operation.id);
      return withTableName(withTable(state, table), table.id);
    }
    case 'tags-changed':
      return changeTags(state, operation);
    case 'account-changed':
      return { ...state, settings: operation.settings };
    case 'user-changed':
      return { ...state, users: state.users.with(operation.user.name, operation.user) };
    case 'user-deleted':
      return { ...state, users: state.users.without(operation.name) };
    case 'scheduled-query-created':
    case 'scheduled-query-switched':
    case 'scheduled-query-ran':
    case 'scheduled-query-deleted':
      return {
        ...state,
        scheduledQueries: foldScheduledQueries(state.scheduledQueries, operation),
      };
    case 'rule-defined':
    case 'rule-dropped': {
      const database = databaseOf(state, operation.database);
      const before = database.rules ?? PersistentMap.empty();
      const rules =
        operation.kind === 'rule-defined'
          ? before.with(operation.rule.name, operation.rule)
          : before.without(operation.name);
      return withDatabase(state, { ...database, rules });
    }
    case 'batch-load-created':
    case 'batch-load-moved':
    case 'batch-load-forgotten':
      return { ...state, batchLoads: foldBatchLoads(state.batchLoads, operation) };
    default:
      return assertNever(operation, 'record of an account');
  }
}

function createDatabase(state: AccountState, operation: DatabaseCreated): AccountState {
  const { id, name, kmsKeyArn, atMs } = operation;
  assert(id >= state.next.database, `database id ${id} is given twice`);
  assert(!state.databases.has(name), `database ${name} exists`);
  const database: DatabaseEntry = {
    id,
    name,
    kmsKeyArn,
    createdMs: atMs,
    updatedMs: atMs,
    tags: tagsOf(operation.tags),
    ...(operation.retention && { retention: operation.retention }),
    tables: PersistentMap.empty(),
  };
  return {
    ...withDatabase(state, database),
    databaseNames: state.databaseNames.with(id, name),
    next: { ...state.next, database: (id + 1) as DatabaseId },
  };
}

function deleteDatabase(state: AccountState, id: DatabaseId): AccountState {
  const { name, tables } = databaseOf(state, id);
  assert(tables.size === 0, `database ${name} has tables`);
  return {
    ...state,
    databases: state.databases.without(name),
    databaseNames: state.databaseNames.without(id),
  };
}

function createTable(state: AccountState, operation: TableCreated): AccountState {
  const { id, name, tile, atMs } = operation;
  const database = databaseOf(state, operation.database);
  assert(id >= state.next.table, `table id ${id} is given twice`);
  assert(tile >= state.next.tile, `tile id ${tile} is given twice`);
  assert(!database.tables.has(name), `table ${database.name}.${name} exists`);
  const table: TableEntry = {
    id,
    account: state.account,
    name,
    database: database.name,
    retention: operation.retention,
    magneticWrites: operation.magneticWrites,
    partitionKey: operation.partitionKey,
    createdMs: atMs,
    updatedMs: atMs,
    tags: tagsOf(operation.tags),
    schema: TableSchema.empty,
    expired: [],
  };
  return {
    ...withDatabase(state, { ...database, tables: database.tables.with(name, id) }),
    tables: state.tables.with(id, table),
    tiles: state.tiles.withTable(id, tile),
    next: { ...state.next, table: (id + 1) as TableId, tile: (tile + 1) as TileId },
  };
}

function createView(state: AccountState, operation: ViewCreated): AccountState {
  const { id, tile } = operation;
  const created = createTable(state, { ...operation, kind: 'table-created' });
  const tiles = state.tiles.withTree(id, emptyTree([null], { table: id, first: tile }));
  return withViewDefined({ ...created, tiles }, operation);
}

function stageTable(state: AccountState, operation: TableStaged): AccountState {
  const { id, tile, definition, expiresMs } = operation;
  const { createdMs, updatedMs, comment, cuts } = definition;
  const created = createTable(state, { ...operation, kind: 'table-created' });
  const table: TableEntry = {
    ...tableOf(created, id),
    createdMs,
    updatedMs,
    ...(comment && { comment }),
    schema: TableSchema.fromJson(definition.schema),
    expired: definition.isNew && [],
    droppedMs: expiresMs,
    isStaged: true,
  };
  const tiles = state.tiles.withTree(id, emptyTree(cuts, { table: id, first: tile }));
  const next = { ...created.next, tile: (tile + tiles.within(id).length) as TileId };
  return withTable({ ...state, tiles, next }, table);
}

function updatedTable(table: TableEntry, operation: TableUpdated): TableEntry {
  return {
    ...table,
    ...(operation.comment !== undefined && { comment: operation.comment || undefined }),
    schema: changedSchema(table.schema, operation),
    retention: operation.retention ?? table.retention,
    ...(operation.expiryResumesMs !== undefined && { expiryResumesMs: operation.expiryResumesMs }),
    magneticWrites: operation.magneticWrites ?? table.magneticWrites,
    partitionKey: operation.partitionKey ?? table.partitionKey,
    updatedMs: operation.atMs,
  };
}

function alterTable(state: AccountState, { id, change, atMs }: TableAltered): AccountState {
  const before = tableOf(state, id);
  const table = { ...before, updatedMs: atMs };
  const { schema, partitionKey: key } = table;
  switch (change.kind) {
    case 'comment': {
      const { column, comment } = change;
      return column === undefined
        ? withTable(state, { ...table, comment: comment || undefined })
        : withTable(state, { ...table, schema: schema.commented(column, comment) });
    }
    case 'rename-column': {
      const { column, to } = change;
      const isKey = key.kind === 'dimension' && key.name === column;
      const partitionKey = isKey ? { ...key, name: to } : key;
      return withTable(state, { ...table, partitionKey, schema: schema.renamed(column, to) });
    }
    case 'drop-column':
      return withTable(state, { ...table, schema: schema.dropped(change.column) });
    case 'define-view':
      return withTable(state, { ...table, view: change.view, comment: change.comment });
    case 'rename': {
      const { database, table: name } = change.to;
      return withTableName(
        withTable(withoutTableName(state, before), { ...table, database, name }),
        id,
      );
    }
    default:
      return assertNever(change, 'change of a table');
  }
}

function deleteTable(state: AccountState, id: TableId): AccountState {
  const table = tableOf(state, id);
  const unnamed = table.droppedMs === undefined ? withoutTableName(state, table) : state;
  const tables = state.tables.without(id);
  const after = { ...unnamed, tables, tiles: state.tiles.withoutTable(id) };
  return withViewUnlinked(after, table);
}

/** Removes the table from its database's name index. */
function withoutTableName(state: AccountState, { database: of, name }: TableEntry): AccountState {
  const database = assertDefined(state.databases.get(of), `database ${of}`);
  return withDatabase(state, { ...database, tables: database.tables.without(name) });
}

/** Adds the table to its database's name index. */
function withTableName(state: AccountState, id: TableId): AccountState {
  const { database: of, name } = tableOf(state, id);
  const database = assertDefined(state.databases.get(of), `database ${of}`);
  assert(!database.tables.has(name), `table ${of}.${name} exists`);
  return withDatabase(state, { ...database, tables: database.tables.with(name, id) });
}

function changeTags(state: AccountState, operation: TagsChanged): AccountState {
  const { resource } = operation;
  if (resource.kind === 'database') {
    const database = databaseOf(state, resource.id);
    return withDatabase(state, { ...database, tags: withTags(database.tags, operation) });
  }
  if (resource.kind === 'scheduled-query') {
    const { scheduledQueries: queries } = state;
    const query = scheduledQueryOf(queries, resource.id);
    const tagged = { ...query, tags: withTags(query.tags, operation) };
    return { ...state, scheduledQueries: queries.with(query.id, tagged) };
  }
  const table = tableOf(state, resource.id);
  return withTable(state, { ...table, tags: withTags(table.tags, operation) });
}

function withDatabase(state: AccountState, database: DatabaseEntry): AccountState {
  return { ...state, databases: state.databases.with(database.name, database) };
}
