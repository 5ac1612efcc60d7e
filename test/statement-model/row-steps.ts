/** The steps that insert, update and delete rows, and those that undo such changes. */
import { expect } from 'vitest';
import { check } from './checks.ts';
import {
  both,
  type Condition,
  type Context,
  DIMENSION_VALUES,
  equals,
  literal,
  nameList,
  type Step,
} from './context.ts';
import {
  anyOf,
  binOf,
  type Cells,
  type Column,
  cell,
  columnsOf,
  DAY_MS,
  type DeletedRow,
  hasEqualKeys,
  hasValue,
  insertedRows,
  keyOf,
  lacksRequiredKey,
  MINUTE_MS,
  type Refusal,
  type Relation,
  type Row,
  refusalBy,
  retentionMs,
  store,
  type Table,
  textOf,
  timeOf,
  type Value,
  valueColumn,
  writableMs,
} from './model.ts';
import { LOST } from './server.ts';
import { subqueryCondition } from './subqueries.ts';

const RETURNING = 'RETURNING mutation_id';
const UNKNOWN_ID = '0'.repeat(20);

/** Expired rows are changed, but not counted. */
function expectCount({ model }: Context, relation: Relation, result: Cells, rows: readonly Row[]) {
  if (result === LOST) return;
  expect(result['rows'], 'the count').toBe(model.visible(relation, rows).length);
}

function showsAny({ model }: Context, relation: Relation, rows: readonly Row[]): boolean {
  return model.visible(relation, rows).some((row) => !row.mayBeGone);
}

/** For statements whose id is of no further use. */
function maybeReturning(context: Context): string {
  return context.pick(['', ` ${RETURNING}`]);
}

export function idOf(result: Cells): string | undefined {
  return 'mutation_id' in result ? String(result['mutation_id']) : undefined;
}

function drawRows(context: Context, table: Table): Row[] {
  const measures = columnsOf(table, 'measure');
  const hasNames = columnsOf(table, 'measure-name').length > 0;
  const names = ['m1', 'm2', 'm3'].map((name) => ({
    name,
    type: table.measures.get(name) ?? context.pick(measures).type,
  }));
  const rows = new Map<string, Row>();
  for (let left = context.pick([3, 8, 16]); left > 0; left--) {
    const measure = context.pick(names);
    const cells: Record<string, Value> = {
      time: context.time(table),
      measure_name: hasNames ? measure.name : 'metrics',
    };
    for (const [at, { name }] of columnsOf(table, 'dimension').entries()) {
      if (at === 0 || !context.oneIn(4)) cells[name] = context.pick(DIMENSION_VALUES);
    }
    if (lacksRequiredKey(table, { cells }))
      cells[table.partitionKey!.column.name] = context.pick(DIMENSION_VALUES);
    const required =
      table.kind === 'single' ? valueColumn(measure.type) : context.pick(measures).name;
    for (const { name, type } of measures) {
      if (name === required || (table.kind === 'multi' && !context.oneIn(3)))
        cells[name] = context.value(type);
    }
    rows.set(keyOf(table, { cells }), { cells });
  }
  // The key of a deleted row is free, and taking it obstructs a later UNDELETE.
  const deleted = context.pick(context.model.visible(table, table.deleted));
  if (deleted) rows.set(keyOf(table, deleted), withOtherValues(context, table, deleted));
  for (const row of table.rows) rows.delete(keyOf(table, row));
  return [...rows.values()];
}

function withOtherValues(context: Context, table: Table, row: Row): Row {
  const cells = { ...row.cells };
  for (const { name, type } of columnsOf(table, 'measure')) {
    if (cell(row, name) !== null) cells[name] = context.value(type);
  }
  return { cells };
}

export async function insertValues(context: Context, table: Table): Promise<void> {
  const { model } = context;
  const rows = drawRows(context, table);
  const other = context.pick([...rows, ...model.visible(table, table.rows)]);
  const tooOldMs = binOf(model.nowMs - writableMs(table) - DAY_MS, MINUTE_MS);
  if (rows.length === 0 || context.oneIn(3)) rows.push(other);
  if (context.oneIn(8)) rows.push(withOtherValues(context, table, other));
  if (context.oneIn(table.hasMagneticWrites ? 20 : 4))
    rows.push({ cells: { ...other.cells, time: tooOldMs } });
  if (table.partitionKey && context.oneIn(5)) {
    const row = { cells: { ...other.cells, [table.partitionKey.column.name]: null } };
    // A row without any dimension has no key, which this model of a table cannot hold.
    if (table.partitionKey.isRequired || hasValue(table, row, 'dimension')) rows.push(row);
  }
  const isPositional = context.oneIn(2);
  const used = table.columns.filter(({ name }) => rows.some((row) => cell(row, name) !== null));
  const columns = isPositional ? table.columns : context.shuffled(used);
  const tuples = context
    .shuffled(rows)
    .map((row) => columns.map(({ name, type }) => literal(cell(row, name), type)).join(', '));
  const list = isPositional ? '' : `(${nameList(columns)}) `;
  await insertQuery(context, table, `${list}VALUES (${tuples.join('), (')})`, rows);
}

async function insertQuery(context: Context, table: Table, query: string, rows: readonly Row[]) {
  const added = insertedRows(context.model, table, rows);
  const sql = `INSERT INTO ${table.name} ${query}${context.oneIn(5) ? '' : ` ${RETURNING}`}`;
  const result = await context.server.execute(sql, !added);
  if (result && added) {
    expectCount(context, table, result, added);
    store(table, added, idOf(result));
  }
  await check(context, table);
}

export const insert: Step = async (context) => {
  const table = context.pick(context.model.tables());
  if (!context.oneIn(5)) return await insertValues(context, table);
  const visible = context.model.visible(table, table.rows);
  const where = context.condition(table, visible);
  const items = context
    .shuffled(table.columns)
    .map(({ name }) => (name === 'time' ? 'time - 10m AS time' : name));
  const rows = visible
    .filter(where.matches)
    .map((row) => ({ cells: { ...row.cells, time: timeOf(row) - 10 * MINUTE_MS } }));
  const query = `SELECT ${items.join(', ')} FROM ${table.name} WHERE ${where.sql}`;
  await insertQuery(context, table, query, rows);
};

/**
 * A view refuses a change whose time range has open bins. There can be some before `final_before`,
 * for example after a backfill.
 */
function refusalByOpenBins({ model }: Context, relation: Relation): Refusal {
  if (relation.kind !== 'view') return false;
  const { source, widthMs, finalBeforeMs, finalBins } = relation;
  // A longer retention has made a backfill possible.
  if (model.nowMs - retentionMs(source) < finalBeforeMs) return 'may';
  // A change of another view's final bins leaves open bins between them to be refreshed.
  if (source.kind === 'view') return 'may';
  const rows = [...source.rows, ...source.deleted];
  const bins = rows.map((row) => binOf(timeOf(row), widthMs));
  return bins.some((binMs) => binMs < finalBeforeMs && !finalBins.has(binMs)) && 'may';
}

async function lostDeleteId({ server }: Context, table: Table): Promise<string> {
  const { rows } = await server.query(`SHOW MUTATIONS FROM ${table.name}`);
  const ids = rows.map(({ cells }) => idOf(cells)!).filter((id) => !table.deleteIds.includes(id));
  expect(ids, 'the new mutations').toHaveLength(1);
  return ids[0]!;
}

async function remove(context: Context, relation: Relation, sql: string, rows: readonly Row[]) {
  const result = await context.server.execute(
    `${sql} ${RETURNING}`,
    refusalByOpenBins(context, relation),
    showsAny(context, relation, rows),
  );
  if (!result) return await check(context, relation);
  expectCount(context, relation, result, rows);
  expect(result['restored_rows'] ?? 0).toBe(0);
  relation.rows = relation.rows.filter((row) => !rows.includes(row));
  if (rows.some((row) => row.mayBeGone)) relation.expiredDeletedMs = context.model.nowMs;
  if (relation.kind === 'view') {
    for (const row of rows) relation.finalBins.add(timeOf(row));
  } else {
    const deleteId = idOf(result) ?? (await lostDeleteId(context, relation));
    const deletedMs = context.model.nowMs;
    relation.deleted.push(...rows.map((row) => ({ ...row, deleteId, deletedMs })));
    relation.deleteIds.push(deleteId);
  }
  await check(context, relation);
}

export async function deleteWhere(context: Context, relation: Relation, where: Condition) {
  const sql = `DELETE FROM ${relation.name} WHERE ${where.sql}`;
  await remove(context, relation, sql, relation.rows.filter(where.matches));
}

const plainCondition = (context: Context, table: Table) => context.condition(table, table.rows);

export const deleteRows: Step = (context) => deleteBy(context, plainCondition);
export const deleteBySubquery: Step = (context) => deleteBy(context, subqueryCondition);

async function deleteBy(context: Context, conditionOf: typeof plainCondition): Promise<void> {
  const table = context.table();
  const where = conditionOf(context, table);
  if (!context.oneIn(4)) return await deleteWhere(context, table, where);
  const sql = `DELETE FROM ${table.name} WHERE ${where.sql} PERMANENTLY${maybeReturning(context)}`;
  const isObservable = showsAny(context, table, table.rows.filter(where.matches));
  const result = (await context.server.execute(sql, false, isObservable))!;
  table.hasErased = true;
  const erased = [...table.rows, ...table.deleted].filter(where.matches);
  if (result !== LOST) {
    expect(result['rows']).toBeGreaterThanOrEqual(erased.filter((row) => !row.mayBeGone).length);
    expect(result['rows']).toBeLessThanOrEqual(erased.length);
  }
  table.rows = table.rows.filter((row) => !where.matches(row));
  table.deleted = table.deleted.filter((row) => !where.matches(row));
  await check(context, table);
}

export const undoImport: Step = async (context) => {
  const table = context.table();
  const rowsOf = (id: string) => table.rows.filter((row) => row.insertId === id);
  const id = context.prefer(table.insertIds, (each) => rowsOf(each).length > 0) ?? UNKNOWN_ID;
  await remove(context, table, `UNDO IMPORT '${id}' FROM ${table.name}`, rowsOf(id));
};

function restorable({ model }: Context, table: Table): DeletedRow[] {
  return table.deleted.filter((row) => model.isUndoable(row.deletedMs));
}

async function tableWithDeletedRows(context: Context): Promise<Table> {
  const table = context.prefer(
    context.model.tables(),
    (each) => restorable(context, each).length > 0,
  );
  if (restorable(context, table).length === 0 && !context.oneIn(4)) {
    await deleteWhere(context, table, context.condition(table, table.rows));
  }
  return table;
}

/** The most recently deleted row of each key that is free. */
function restoredRows(table: Table, rows: readonly DeletedRow[]): DeletedRow[] {
  const newest = new Map(rows.map((row) => [keyOf(table, row), row]));
  for (const row of table.rows) newest.delete(keyOf(table, row));
  return [...newest.values()];
}

function restore(table: Table, rows: readonly DeletedRow[]): DeletedRow[] {
  const restored = restoredRows(table, rows);
  table.rows.push(...restored);
  table.deleted = table.deleted.filter((row) => !restored.includes(row));
  return restored;
}

export const undelete: Step = async (context) => {
  const table = await tableWithDeletedRows(context);
  const where = context.condition(table, restorable(context, table));
  const rows = restorable(context, table).filter(where.matches);
  // If nothing matches after a permanent DELETE, an error may say so in place of a count of zero.
  const refusal = !!table.hasErased && rows.every((row) => row.mayBeGone) && 'may';
  const sql = `UNDELETE FROM ${table.name} WHERE ${where.sql}${maybeReturning(context)}`;
  const isObservable = showsAny(context, table, restoredRows(table, rows));
  const result = await context.server.execute(sql, refusal, isObservable);
  if (!result) return await check(context, table);
  await checkRestored(context, table, result, restore(table, rows));
};

export const undeleteMutation: Step = async (context) => {
  const table = await tableWithDeletedRows(context);
  const rowsOf = (id: string) => restorable(context, table).filter((row) => row.deleteId === id);
  const id = context.prefer(table.deleteIds, (each) => rowsOf(each).length > 0) ?? UNKNOWN_ID;
  const rows = rowsOf(id);
  const refusal = rows.length === 0 || (rows.every((row) => row.mayBeGone) && 'may');
  const sql = `UNDELETE FROM ${table.name} MUTATION '${id}'${maybeReturning(context)}`;
  const isObservable = showsAny(context, table, restoredRows(table, rows));
  const result = await context.server.execute(sql, refusal, isObservable);
  if (result) await checkRestored(context, table, result, restore(table, rows));
  else await check(context, table);
};

/** The count is checked last, because the comparison tells which rows expiry had deleted. */
async function checkRestored(context: Context, table: Table, result: Cells, rows: readonly Row[]) {
  await check(context, table);
  const present = rows.filter((row) => table.rows.includes(row));
  expectCount(context, table, result, present);
}

export interface Assignment {
  readonly column: Column;
  readonly sql: string;
  readonly evaluate: (row: Row) => Value;
}

export function constant(column: Column, value: Value): Assignment {
  return { column, sql: literal(value, column.type), evaluate: () => value };
}

export function increment(column: Column): Assignment {
  const { name } = column;
  const evaluate = (row: Row) => (cell(row, name) === null ? null : Number(cell(row, name)) + 1);
  return { column, sql: `${name} + 1`, evaluate };
}

function copy(column: Column, from: Column): Assignment {
  return { column, sql: from.name, evaluate: (row) => cell(row, from.name) };
}

export async function updateWhere(
  context: Context,
  relation: Relation,
  assignments: readonly Assignment[],
  where: Condition,
): Promise<void> {
  const changed: Row[] = [];
  const differing: Row[] = [];
  const after = relation.rows.map((row) => {
    if (!where.matches(row)) return row;
    const cells = { ...row.cells };
    for (const { column, evaluate } of assignments) cells[column.name] = evaluate(row);
    if (textOf(relation.columns, { cells }) !== textOf(relation.columns, row)) differing.push(row);
    changed.push({ ...row, cells, insertId: undefined });
    return changed.at(-1)!;
  });
  const { role } = assignments[0]!.column;
  const needsValue = role !== 'measure' || relation.kind !== 'multi';
  const isEmptied = (row: Row) =>
    needsValue && changed.includes(row) && !hasValue(relation, row, role);
  const refusal = refusalBy(after, (rows) => hasEqualKeys(relation, rows) || rows.some(isEmptied));
  const keyless = refusalBy(changed, (rows) => rows.some((row) => lacksRequiredKey(relation, row)));
  // The guides leave open whether rows from before the key was required can be updated.
  const wasKeyless = relation.rows.some(
    (row) => where.matches(row) && lacksRequiredKey(relation, row),
  );
  const list = assignments.map(({ column, sql }) => `${column.name} = ${sql}`).join(', ');
  const sql = `UPDATE ${relation.name} SET ${list} WHERE ${where.sql}${maybeReturning(context)}`;
  const result = await context.server.execute(
    sql,
    anyOf(refusal, wasKeyless ? keyless && 'may' : keyless, refusalByOpenBins(context, relation)),
    // Values that are swapped between dimensions can result in the same set of rows.
    showsAny(context, relation, differing) && (role === 'measure' || assignments.length === 1),
  );
  if (result) {
    if (relation.kind === 'view') for (const row of changed) relation.finalBins.add(timeOf(row));
    expectCount(context, relation, result, changed);
    relation.rows = after;
  }
  await check(context, relation);
}

export const update: Step = (context) => updateBy(context, plainCondition);
export const updateBySubquery: Step = (context) => updateBy(context, subqueryCondition);

async function updateBy(context: Context, conditionOf: typeof plainCondition): Promise<void> {
  const table = context.table();
  const role = context.oneIn(table.partitionKey ? 2 : 3) ? 'dimension' : 'measure';
  const columns = columnsOf(table, role);
  const column = context.prefer(columns, ({ name }) =>
    table.rows.some((row) => cell(row, name) !== null),
  );
  let where = conditionOf(context, table);
  if (table.kind === 'single' && role === 'measure') {
    const [measure = 'none'] = [...table.measures].find(([, type]) => type === column.type) ?? [];
    const named = equals('measure_name', 'varchar', measure);
    const rows = table.rows.filter(named.matches);
    where = both(named, conditionOf === plainCondition ? context.condition(table, rows) : where);
  }
  const value = role === 'measure' ? context.value(column.type) : context.pick(DIMENSION_VALUES);
  const choices = [
    [constant(column, context.oneIn(column === table.partitionKey?.column ? 3 : 5) ? null : value)],
  ];
  if (['bigint', 'double'].includes(column.type)) choices.push([increment(column)]);
  const twin = columns.find((other) => other !== column && other.type === column.type);
  if (twin) choices.push([copy(column, twin), copy(twin, column)]);
  await updateWhere(context, table, context.pick(choices), where);
}
