/**
 * Answers SHOW and DESCRIBE from the catalog, without the engine. SHOW FUNCTIONS, SHOW MUTATIONS,
 * SHOW OBJECTS and SHOW TILES are extensions of Timestream's language.
 *
 * Rows are sorted by name, except for the columns of a table, which have the order of SELECT *.
 */

import { assertDefined, assertNever } from '../../base/assert.ts';
import { validation } from '../../base/errors.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import { type LikePattern, likeMatcher } from '../../base/text/like-matcher.ts';
import {
  type AccountState,
  listedTables,
  type SchemaColumn,
  shownColumns,
  type TableEntry,
} from '../../catalog/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import type { AnalysedStatement } from '../../query/analyse/api.ts';
import {
  arrayOf,
  type CatalogStatement,
  documentedFunctions,
  rowOf,
  type TableSchema,
  VARCHAR,
} from '../../query/analyse/api.ts';
import type { FixedResult } from '../../query/execute/api.ts';
import { columnsOf } from '../../query/execute/api.ts';
import { formatTimestamp } from '../../query/functions/api.ts';
import type { CatalogLookup } from '../../query/resolve/api.ts';
import type { FixedValue } from '../../query/results/api.ts';
import {
  coalesced,
  generationsOf,
  type OffloadedRange,
  type Rectangle,
  type Tile,
  WHOLE_PLANE,
  withBase,
} from '../../tiles/api.ts';
import { BACKUPS, MEMBERS, RUNNING_QUERIES } from './present-rows.ts';
import { showAlerts } from './show-alerts.ts';
import { showCreateDatabase, showCreateTable } from './show-create.ts';
import { showObjects } from './show-objects.ts';

/** Returns the result of a statement that has no query, and changes nothing. */
export function shownRows(
  statement: AnalysedStatement,
  lookup: CatalogLookup,
  memory?: HotTiles,
): FixedResult {
  switch (statement.kind) {
    case 'explain':
      throw validation(`not supported yet: EXPLAIN of ${statement.statement.kind}`);
    case 'unload':
    case 'change':
    case 'named-change':
    case 'alter-table':
    case 'definition':
    case 'rule-change':
    case 'insert':
    case 'query':
      throw new Error(`the catalog does not have the result of ${statement.kind}`);
    default:
      return catalogRows(statement, lookup, memory);
  }
}

function catalogRows(
  statement: CatalogStatement,
  lookup: CatalogLookup,
  hot: HotTiles | undefined,
): FixedResult {
  const { state } = lookup;
  const entryOf = ({ ref }: TableSchema): TableEntry => assertDefined(lookup.entry(ref), 'a table');
  switch (statement.kind) {
    case 'show-databases':
      return namesResult('Database', state.databases.sortedKeys, statement.like);
    case 'show-tables':
      return namesResult('Table', tableNames(state, statement.database), statement.like);
    case 'show-columns':
      return showColumns(state, statement.database);
    case 'show-functions':
      return showFunctions(statement.like);
    case 'describe':
      return described([], descriptionOf(entryOf(statement.table)));
    case 'show-measures':
      return showMeasures(entryOf(statement.table), statement.like);
    case 'show-tiles':
      return showTiles(state, entryOf(statement.table), hot);
    case 'show-objects':
      return showObjects(state, entryOf(statement.table), statement.where);
    case 'show-mutations':
      return showMutations(state, entryOf(statement.table));
    case 'show-create-table':
      return showCreateTable(
        entryOf(statement.table),
        state.databases.get(statement.table.ref.database),
      );
    case 'show-create-database':
      return showCreateDatabase(lookup.state.databases.get(statement.database)!);
    case 'show-alerts':
      return showAlerts(lookup, statement.database);
    case 'show-queries':
      return RUNNING_QUERIES;
    case 'show-members':
      return MEMBERS;
    case 'show-backups':
      return BACKUPS;
    default:
      return assertNever(statement, 'statement');
  }
}

/** Without a database, the tables of all databases. */
function tableNames({ databases }: AccountState, database: string | undefined): readonly string[] {
  const names = database === undefined ? databases.sortedKeys : [database];
  return names.flatMap((name) => listedTables(databases.get(name)));
}

function namesResult(
  column: string,
  names: readonly string[],
  like: LikePattern | undefined,
): FixedResult {
  const rows = names.filter(likeMatcher(like)).map((name) => [name]);
  return { columns: textColumns([column]), rows };
}

const DIMENSIONS = arrayOf(
  rowOf([
    { name: 'dimension_name', type: VARCHAR },
    { name: 'data_type', type: VARCHAR },
  ]),
);

function showMeasures(table: TableEntry, like: LikePattern | undefined): FixedResult {
  const { measures, measureNames, dimensions, kind } = withFixedMeasure(table.schema);
  // The rows of a materialized view are stored under a measure name that its queries cannot see.
  const names = table.view?.columns.length ? [] : measureNames.filter(likeMatcher(like));
  return {
    columns: [
      { name: 'measure_name', type: VARCHAR },
      { name: 'data_type', type: VARCHAR },
      { name: 'dimensions', type: DIMENSIONS },
    ],
    rows: names.map((name) => {
      const measure = measures.get(name);
      const seen = (measure?.dimensionIds ?? [])
        .filter((id) => dimensions[id] !== SLOT_DIMENSION)
        .map((id) => [dimensions[id] ?? '', kind.dimensionType(id)]);
      return [name, measure?.type ?? '', seen];
    }),
  };
}

const ATTRIBUTE_TYPES: Readonly<Record<SchemaColumn['kind'], string>> = {
  dimension: 'DIMENSION',
  measure_name: 'MEASURE_NAME',
  time: 'TIMESTAMP',
  measure_value: 'MEASURE_VALUE',
  multi: 'MULTI',
};

const DESCRIPTION = ['Column', 'Type', 'Timestream attribute type'];

/** The description of each table in the database, with its name before each row. */
function showColumns({ databases, tables }: AccountState, database: string): FixedResult {
  const names = databases.get(database)?.tables;
  const rows = (names?.sortedKeys ?? []).flatMap((name) => {
    const table = tables.get(assertDefined(names?.get(name), 'a table'));
    return descriptionOf(assertDefined(table, 'a table')).map((row) => [name, ...row]);
  });
  return described(['Table'], rows);
}

/** The result has Timestream's columns, plus a Comment column if any row has a comment. */
function described(
  before: readonly string[],
  rows: readonly (readonly (string | null)[])[],
): FixedResult {
  const names = [...before, ...DESCRIPTION];
  if (rows.some((row) => row.at(-1) !== null)) {
    return { columns: textColumns([...names, 'Comment']), rows };
  }
  return { columns: textColumns(names), rows: rows.map((row) => row.slice(0, -1)) };
}

function descriptionOf({ schema, view }: TableEntry): readonly (readonly (string | null)[])[] {
  if (view?.columns.length) {
    return view.columns.map(({ name, type, stored }) => [
      name,
      type,
      stored ? ATTRIBUTE_TYPES[stored.kind] : '',
      null,
    ]);
  }
  return shownColumns(schema).map(({ name, type, kind, comment = null }) => {
    return [name, type, ATTRIBUTE_TYPES[kind], comment];
  });
}

function textColumns(names: readonly string[]): FixedResult['columns'] {
  return names.map((name) => ({ name, type: VARCHAR }));
}

function showFunctions(like: LikePattern | undefined): FixedResult {
  const matches = likeMatcher(like);
  const functions = documentedFunctions()
    .flatMap((family) => family.functions)
    .filter(({ name, lower }) => lower.kind !== 'not-yet' && matches(name));
  return {
    columns: textColumns(['Function', 'Signature', 'Kind', 'Description']),
    rows: functions
      .toSorted((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0))
      .map(({ name, signature, kind, doc }) => [name, signature, kind, doc]),
  };
}

const MUTATION_COLUMNS = columnsOf({ mutation_id: 'varchar', time: 'timestamp', rows: 'bigint' });

/** Lists the mutations whose deleted rows are still kept, the newest first. */
function showMutations({ tiles }: AccountState, table: TableEntry): FixedResult {
  const mutations = new Map<string, { readonly atMs: number; readonly rows: number }>();
  for (const { deleted = [] } of tiles.resident(table.id)) {
    for (const { mutationId, atMs, object } of deleted) {
      if (mutationId === undefined) continue;
      const rows = (mutations.get(mutationId)?.rows ?? 0) + object.rows;
      mutations.set(mutationId, { atMs, rows });
    }
  }
  const newestFirst = [...mutations].sort(([, a], [, b]) => a.atMs - b.atMs).reverse();
  return {
    columns: MUTATION_COLUMNS,
    rows: newestFirst.map(([id, { atMs, rows }]) => {
      return [id, formatTimestamp(BigInt(Math.floor(atMs)) * 1_000_000n), String(rows)];
    }),
  };
}

export type HotTiles = Pick<MemoryStore, 'usageOf' | 'extentOf'>;

const COLUMNS = columnsOf({
  tile: 'bigint',
  space_from: 'double',
  space_until: 'double',
  time_from: 'timestamp',
  time_until: 'timestamp',
  oldest: 'timestamp',
  newest: 'timestamp',
  hot_rows: 'bigint',
  hot_bytes: 'bigint',
  objects: 'bigint',
  object_rows: 'bigint',
  object_bytes: 'bigint',
});

/**
 * Answers SHOW TILES: the rectangles into which a table is divided, and where the rows of each are.
 *
 *   space_from, space_until   share of the space, from 0 to 1; a series always has the same place
 *   time_from, time_until     NULL for a tile without a bound
 *   oldest, newest            times of its rows; NULL without rows
 *   hot_rows, hot_bytes       in the memory store of this process
 *   objects, object_rows, object_bytes        in the magnetic store
 *
 * Offloaded tiles come first. Those of consecutive manifests share one row, whose `tile` is NULL.
 */
function showTiles(
  { tiles }: AccountState,
  table: TableEntry,
  hot: HotTiles | undefined,
): FixedResult {
  const { tiles: resident, manifests } = tiles.entries(table.id);
  const rows = [
    ...coalesced(manifests).map(offloadedRow),
    ...resident.map((tile) => tileRow(tile, hot)),
  ];
  return { columns: COLUMNS, rows };
}

function offloadedRow({ rectangle, totals }: OffloadedRange): readonly FixedValue[] {
  const { times, objects, rows, bytes } = totals;
  const extent = [times?.oldest, times?.newest].map((time) =>
    time === undefined ? null : formatTimestamp(time),
  );
  return [null, ...boundsOf(rectangle), ...extent, ...[0, 0, objects, rows, bytes].map(String)];
}

function boundsOf({ spaceLo, spaceHi, timeLo, timeHi }: Rectangle): readonly FixedValue[] {
  return [
    share(spaceLo),
    share(spaceHi),
    timeLo === WHOLE_PLANE.timeLo ? null : formatTimestamp(timeLo),
    timeHi === WHOLE_PLANE.timeHi ? null : formatTimestamp(timeHi),
  ];
}

function tileRow(tile: Tile, hot: HotTiles | undefined): readonly FixedValue[] {
  const used = generationsOf(tile).flatMap((generation) => {
    const usage = hot?.usageOf(generation);
    return usage === undefined || usage.rows === 0 ? [] : [{ generation, usage }];
  });
  const extents = used.flatMap(({ generation }) => hot?.extentOf(generation) ?? []);
  const oldest = [...tile.objects.map(({ minTime }) => minTime), ...extents.map((e) => e.oldest)];
  const newest = [...tile.objects.map(({ maxTime }) => maxTime), ...extents.map((e) => e.newest)];
  return [
    String(tile.id),
    ...boundsOf(tile.rectangle),
    oldest.length === 0 ? null : formatTimestamp(oldest.reduce((a, b) => (b < a ? b : a))),
    newest.length === 0 ? null : formatTimestamp(newest.reduce((a, b) => (b > a ? b : a))),
    String(sumOf(used, ({ usage }) => usage.rows)),
    String(sumOf(used, ({ usage }) => usage.bytes)),
    String(tile.objects.length),
    String(sumOf(tile.objects, ({ rows }) => rows)),
    String(sumOf(tile.objects.flatMap(withBase), ({ bytes }) => bytes)),
  ];
}

function share(position: bigint): string {
  const value = Number(position) / Number(WHOLE_PLANE.spaceHi);
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

/** The only measure name of a lookup table exists before its first row. */
function withFixedMeasure(schema: TableEntry['schema']): TableEntry['schema'] {
  const name = schema.kind.fixedMeasureName;
  if (name === undefined) return schema;
  const measure = { name, type: 'multi', dimensions: schema.dimensions } as const;
  return schema.extended({ measures: [measure], attributes: [] });
}
