/** The steps that create, rename, drop and restore databases and tables. */
import { expect } from 'vitest';
import { check, checkAll, checkDefinition, checkNames } from './checks.ts';
import { type Context, commentClause, nameList, type Step } from './context.ts';
import {
  allColumns,
  anyOf,
  type Column,
  columnsOf,
  DAY_MS,
  databaseOf,
  insertedRows,
  isLive,
  type PlainView,
  type Relation,
  store,
  type Table,
  type Type,
  valueColumn,
} from './model.ts';
import { idOf, insertValues } from './row-steps.ts';
import { LOST } from './server.ts';
import { DEFAULT_RETENTION, drawRetention, keywordOf } from './time-steps.ts';

export const TYPES: readonly Type[] = ['bigint', 'double', 'varchar', 'boolean', 'timestamp'];

export const createDatabase: Step = async (context) => {
  const { databases } = context.model;
  const name = context.prefer(['north', 'south', 'east', 'west'], (each) => !databases.has(each));
  const guard = context.pick(['', 'IF NOT EXISTS ']);
  const sql = `CREATE ${context.pick(['SCHEMA', 'DATABASE'])} ${guard}${name}`;
  await context.server.execute(sql, databases.has(name) && !guard);
  databases.add(name);
  await checkNames(context);
};

export const dropDatabase: Step = async (context) => {
  const { model, server } = context;
  const isEmpty = (name: string) => !model.names().map(databaseOf).includes(name);
  if (![...model.databases].some(isEmpty)) await createDatabase(context);
  const name = context.prefer([...model.databases], isEmpty);
  const head = `DROP ${context.pick(['SCHEMA', 'DATABASE'])} ${context.pick(['', 'IF EXISTS '])}`;
  if (await server.execute(head + name, !isEmpty(name))) {
    model.databases.delete(name);
    for (const relation of model.dropped) {
      if (databaseOf(relation.name) === name) relation.undeleteRefusal ||= 'may';
    }
  }
  await checkNames(context);
};

function newTable(context: Context, kind: Table['kind'], declared: readonly Column[]): Table {
  const columns = declared.map(({ name, type, role }) => ({ name, type, role }));
  const key = context.pick(columns.filter(({ role }) => role === 'dimension'));
  return {
    kind,
    name: context.relationName('table'),
    columns,
    comment: context.comment(),
    rows: [],
    retention: {
      ...drawRetention(context),
      ...(context.oneIn(6) && { property: 'magnetic_retention' }),
      ...(context.oneIn(6) && { memoryHours: context.pick([1, 12, 24]) }),
    },
    hasMagneticWrites: !context.oneIn(12),
    partitionKey: context.oneIn(2) ? { column: key, isRequired: !context.oneIn(3) } : undefined,
    expiredTimes: new Set(),
    graceFromMs: 0,
    measures: new Map(),
    deleted: [],
    insertIds: [],
    deleteIds: [],
    droppedColumns: [],
  };
}

/** The COMMENT and WITH clauses. */
function clausesOf(table: Table, listsDimensions: boolean): string {
  const { retention, partitionKey } = table;
  const names = columnsOf(table, 'dimension').map(({ name }) => `'${name}'`);
  const properties = [
    `${retention.property} = ${retention.days}d`,
    retention.memoryHours !== DEFAULT_RETENTION.memoryHours &&
      `memory_retention = ${retention.memoryHours}h`,
    !table.hasMagneticWrites && 'magnetic_writes = false',
    partitionKey && `partition_key = '${partitionKey.column.name}'`,
    partitionKey?.isRequired === false && 'partition_key_required = false',
    listsDimensions && `dimensions = ARRAY[${names.join(', ')}]`,
  ];
  return `${commentClause(table)} WITH (${properties.filter(Boolean).join(', ')})`;
}

export function declaration(column: Column): string {
  const { name, type, role } = column;
  const isMarked = role === 'measure' && type === 'varchar' && name !== valueColumn(type);
  return `"${name}" ${type}${commentClause(column)}${isMarked ? ' WITH (dimension = false)' : ''}`;
}

export async function createTable(
  context: Context,
  kind: Table['kind'] = context.pick(['multi', 'single']),
): Promise<void> {
  const { model, server } = context;
  const columns: Column[] = [{ name: 'time', type: 'timestamp', role: 'time' }];
  // The random initials keep the alphabetical order apart from the order of creation.
  const newName = () => context.newName(context.pick(['c', 'p', 'x']));
  for (let left = 1 + context.integer(2); left > 0; left--) {
    columns.push({ name: newName(), type: 'varchar', role: 'dimension' });
  }
  const hasNames = kind === 'single' || context.oneIn(3);
  if (hasNames) columns.push({ name: 'measure_name', type: 'varchar', role: 'measure-name' });
  const numeric = context.pick(['bigint', 'double']);
  const types =
    kind === 'single'
      ? TYPES.slice(0, 3)
      : [numeric, numeric, context.pick(TYPES), context.pick(TYPES)];
  for (const type of types) {
    columns.push({
      name: kind === 'single' ? valueColumn(type) : newName(),
      type,
      role: 'measure',
    });
  }
  const table = newTable(context, kind, context.shuffled(columns));
  const guard = context.pick(['', 'IF NOT EXISTS ']);
  for (const column of table.columns) column.comment = context.comment();
  const list = table.columns.map(declaration).join(', ');
  const sql = `CREATE TABLE ${guard}${table.name} (${list})${clausesOf(table, hasNames)}`;
  const isFree = model.isFree(table.name);
  await server.execute(sql, !isFree && !(guard && model.names().includes(table.name)));
  if (!isFree) return await check(context);
  model.relations.push(table);
  await checkDefinition(context, table);
  await insertValues(context, table);
}

export const createTableAs: Step = async (context) => {
  const { model, server } = context;
  const source = context.table();
  const isStar = context.oneIn(2);
  const { types } = await server.query(`SELECT * FROM ${source.name} LIMIT 0`);
  const star = Object.keys(types).flatMap((name) =>
    allColumns(source).filter((column) => column.name === name),
  );
  const table = newTable(context, source.kind, isStar ? star : context.shuffled(source.columns));
  const days = Math.min(source.retention.days + 2, DEFAULT_RETENTION.days);
  if (!context.oneIn(5)) table.retention = { ...table.retention, days };
  const visible = model.visible(source, source.rows);
  const conditions = Array.from({ length: context.oneIn(4) ? 2 : 1 }, () =>
    context.condition(source, visible),
  );
  const select = `SELECT ${isStar ? '*' : nameList(table.columns)} FROM ${source.name}`;
  const query = conditions.map(({ sql }) => `${select} WHERE ${sql}`).join(' UNION ALL ');
  const hasData = !context.oneIn(6);
  const selected = hasData ? conditions.flatMap(({ matches }) => visible.filter(matches)) : [];
  const [dimension] = columnsOf(table, 'dimension') as [Column];
  const from = dimension.name;
  const hasList = context.oneIn(4);
  if (hasList) dimension.name = context.newName('listed');
  const rows = selected.map(({ cells }) => ({
    cells: { ...cells, [from]: null, [dimension.name]: cells[from] ?? null },
  }));
  const isValid = insertedRows(model, table, rows)?.length === rows.length;
  const guard = context.pick(['', 'IF NOT EXISTS ']);
  const sql = [
    `CREATE TABLE ${guard}${table.name}`,
    hasList ? ` (${table.columns.map(({ name }) => `"${name}"`).join(', ')})` : '',
    `${clausesOf(table, !isStar)} AS ${query}`,
    hasData ? context.pick(['', ' WITH DATA', ' RETURNING mutation_id']) : ' WITH NO DATA',
  ].join('');
  if (guard && model.names().includes(table.name)) {
    expect((await server.execute(sql))!['rows'] ?? 0).toBe(0);
    return await checkAll(context);
  }
  const result = await server.execute(sql, !isValid || !model.isFree(table.name));
  if (result) {
    if (result !== LOST && hasData) expect(result['rows']).toBe(rows.length);
    store(table, rows, idOf(result));
    model.relations.push(table);
    await checkDefinition(context, table);
  }
  await checkNames(context);
  await check(context, result && table);
};

export function hasViews({ model }: Context, relation: Relation): boolean {
  return model.viewsOf(relation).some(isLive);
}

/** Draws a new name, which may be in another database, and a way to write it. */
function drawTarget(context: Context, from: Relation | PlainView): { name: string; sql: string } {
  const name = context.oneIn(16) ? 'nowhere.renamed' : context.relationName('renamed');
  if (name === from.name) return drawTarget(context, from);
  const isShort = databaseOf(name) === databaseOf(from.name) && context.oneIn(2);
  return { name, sql: isShort ? name.split('.')[1]! : name };
}

export async function rename(context: Context, relation: Relation): Promise<void> {
  const { model, server } = context;
  const { name, sql: target } = drawTarget(context, relation);
  const sql = `ALTER ${keywordOf(relation)} ${relation.name} RENAME TO ${target}`;
  if (await server.execute(sql, !model.isFree(name) || hasViews(context, relation))) {
    relation.name = name;
    for (const view of model.viewsOf(relation)) view.undeleteRefusal = true;
  }
  await checkNames(context);
  await check(context, relation);
}

export const renameTable: Step = async (context) => {
  const { model, server } = context;
  const view = context.pick(model.plainViews);
  if (!view || context.oneIn(2)) {
    return await rename(
      context,
      context.prefer(model.live(), (each) => !hasViews(context, each)),
    );
  }
  const { name, sql } = drawTarget(context, view);
  if (await server.execute(`ALTER VIEW ${view.name} RENAME TO ${sql}`, !model.isFree(name)))
    view.name = name;
  await check(context);
  await checkNames(context);
};

export async function drop(context: Context, relation: Relation): Promise<void> {
  const { model, server } = context;
  const sql = `DROP ${keywordOf(relation)} ${context.pick(['', 'IF EXISTS '])}${relation.name}`;
  if (await server.execute(sql, hasViews(context, relation))) {
    relation.droppedMs = model.nowMs;
    model.dropped.push(relation);
    // The guides leave open whether a view can be restored after its source was.
    for (const view of model.viewsOf(relation)) view.undeleteRefusal ||= 'may';
    if (relation.kind === 'view') relation.source.graceFromMs = model.nowMs + DAY_MS;
  }
  await checkNames(context);
  await check(context, relation);
}

export const dropTable: Step = async (context) => {
  await drop(
    context,
    context.prefer(context.model.tables(), (table) => !hasViews(context, table)),
  );
};

/** Drops something that does not exist, or that is of another kind than the statement says. */
export const dropNothing: Step = async (context) => {
  const { model, server } = context;
  const guard = context.pick(['', 'IF EXISTS ']);
  const keyword = context.pick(['SCHEMA', 'TABLE', 'VIEW', 'MATERIALIZED VIEW']);
  const missing =
    keyword === 'SCHEMA' ? 'nowhere' : `${context.pick([...model.databases])}.nothing`;
  await server.execute(`DROP ${keyword} ${guard}${missing}`, !guard);
  const target = context.pick([...model.live(), ...model.plainViews]);
  const own = 'kind' in target ? keywordOf(target) : 'VIEW';
  const other = context.pick(['TABLE', 'VIEW', 'MATERIALIZED VIEW'].filter((each) => each !== own));
  // SQL databases differ in whether IF EXISTS suppresses this error, but none drops the object.
  await server.execute(`DROP ${other} ${guard}${target.name}`, !guard || 'may');
  await checkNames(context);
};

export async function undeleteNamed(context: Context, name: string): Promise<void> {
  const { model, server } = context;
  const relation = model.dropped.findLast((each) => each.name === name)!;
  const refusal = anyOf(
    !model.isFree(name) || !model.isUndoable(relation.droppedMs!),
    relation.kind === 'view' && !isLive(relation.source),
    relation.undeleteRefusal ?? false,
  );
  if (await server.execute(`UNDELETE TABLE ${name}`, refusal)) {
    relation.droppedMs = undefined;
    relation.undeleteRefusal = false;
    relation.graceFromMs = Math.max(relation.graceFromMs, model.nowMs);
    model.dropped = model.dropped.filter((each) => each !== relation);
    await context.advance();
    await checkDefinition(context, relation);
  }
  await checkNames(context);
  await check(context, relation);
}

export const undeleteTable: Step = async (context) => {
  const { model } = context;
  const isKept = (relation: Relation) => model.isUndoable(relation.droppedMs!);
  if (!model.dropped.some(isKept)) await dropTable(context);
  const relation = context.prefer(model.dropped, isKept);
  if (relation) await undeleteNamed(context, relation.name);
  else await context.server.execute(`UNDELETE TABLE ${context.table().name}`, true);
};
