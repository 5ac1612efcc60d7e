/** Compares the server with the model, and narrows the model where several outcomes are allowed. */
import { expect } from 'vitest';
import type { Context } from './context.ts';
import { finalBeforeMsMax, markExpired, mayBeFinal, overdueRows } from './expiry.ts';
import {
  allColumns,
  binOf,
  type Column,
  isLive,
  type PlainView,
  queryRows,
  REVEALING_DAYS,
  type Relation,
  type Row,
  retentionMs,
  textOf,
  timeOf,
  type View,
} from './model.ts';
import type { Result } from './server.ts';

/** Checks a relation and the views that read it, or everything if no relation is given. */
export async function check(context: Context, relation?: Relation): Promise<void> {
  const { model } = context;
  const affected = relation ? model.family(relation).filter(isLive) : model.live();
  // A bin that became final during the last statement may have done so before or after its effect.
  for (const each of model.relations) markExpired(model, each);
  if (affected.some(({ kind }) => kind === 'view')) await adoptFinalBins(context);
  for (const each of model.relations) {
    if (each.kind === 'view') await refresh(context, each);
    markExpired(model, each);
  }
  for (const each of affected) {
    discard(context, each, overdueRows(model, each));
    await checkRows(context, each);
  }
  for (const view of model.plainViews) {
    if (!relation || view.sourceName === relation.name) await checkPlainView(context, view);
  }
}

/** Final bins keep their rows, open bins follow the source, and the others may do either. */
async function refresh({ model, server }: Context, view: View): Promise<void> {
  const computed = queryRows(view);
  const textAt = (rows: readonly Row[], binMs: number) =>
    textsOf(
      view.columns,
      rows.filter((row) => timeOf(row) === binMs),
    ).join();
  let shown: Result | undefined;
  for (const binMs of new Set([...view.rows, ...computed].map(timeOf))) {
    if (view.finalBins.has(binMs)) continue;
    if (mayBeFinal(view, binMs)) {
      if (!isLive(view) || textAt(view.rows, binMs) === textAt(computed, binMs)) continue;
      if (binMs < model.nowMs - retentionMs(view)) {
        // The view was free to discard the bin, or never to store it.
        view.expiredTimes.add(binMs);
        // Only a longer retention shows which of the two the bin has done.
        await server.execute(
          `ALTER MATERIALIZED VIEW ${view.name} SET PROPERTIES retention = ${REVEALING_DAYS}d`,
        );
        view.retention = { ...view.retention, days: REVEALING_DAYS };
        shown = undefined;
      }
      shown ??= await server.query(`SELECT * FROM ${view.name}`);
      if (textAt(shown.rows, binMs) !== textAt(computed, binMs)) {
        view.finalBins.add(binMs);
        continue;
      }
    }
    view.rows = view.rows.filter((row) => timeOf(row) !== binMs);
    view.rows.push(...computed.filter((row) => timeOf(row) === binMs));
  }
}

function textsOf(columns: readonly Column[], rows: readonly Row[]): string[] {
  return rows.map((row) => textOf(columns, row)).sort();
}

export async function adoptFinalBins({ model, server }: Context): Promise<void> {
  const { rows } = await server.query('SELECT * FROM system.metadata.materialized_views');
  for (const view of model.views()) {
    const found = rows.find(
      ({ cells }) => `${cells['schema_name']}.${cells['name']}` === view.name,
    );
    expect(found?.cells, view.name).toMatchObject({ refresh_error: null });
    // No row is older than 1970, so the model takes that time for NULL and for all earlier ones.
    const foundMs = Math.max(0, Number(found!.cells['final_before'] ?? 0));
    if (foundMs === view.finalBeforeMs) continue;
    const label = `final_before of ${view.name}`;
    server.history.push(`-- ${label} is ${new Date(foundMs).toISOString()}`);
    expect(foundMs, label).toBeGreaterThan(view.finalBeforeMs);
    expect(foundMs, label).toBeLessThanOrEqual(finalBeforeMsMax(view));
    expect(foundMs, label).toBeLessThanOrEqual(binOf(model.nowMs, view.widthMs));
    view.finalBeforeMs = foundMs;
  }
}

/** Removes rows that expiry has deleted. Their bins must have become final. */
function discard({ model }: Context, relation: Relation, rows: readonly Row[]): void {
  relation.rows = relation.rows.filter((row) => !rows.includes(row));
  if (relation.kind === 'view') for (const row of rows) relation.finalBins.add(timeOf(row));
  for (const view of model.viewsOf(relation)) {
    for (const row of rows) view.finalBins.add(binOf(timeOf(row), view.widthMs));
    const open = rows.filter((row) => isLive(view) && timeOf(row) >= view.finalBeforeMs);
    expect(open, `deleted or overdue rows whose bins in ${view.name} are not final`).toEqual([]);
  }
}

async function checkRows(context: Context, relation: Relation): Promise<void> {
  const { model, server } = context;
  const columns = allColumns(relation);
  const result = await server.query(`SELECT * FROM ${relation.name}`);
  const found = new Set(result.rows.map((row) => textOf(columns, row)));
  const visible = model.visible(relation, relation.rows);
  const gone = visible.filter((row) => row.mayBeGone && !found.has(textOf(columns, row)));
  discard(context, relation, gone);
  for (const row of visible) row.mayBeGone = false;
  compare(relation.name, result, columns, model.visible(relation, relation.rows));
}

async function checkPlainView({ model, server }: Context, view: PlainView): Promise<void> {
  const sql = `SELECT * FROM ${view.name}`;
  const source = model.live().find(({ name }) => name === view.sourceName);
  const current = source ? allColumns(source) : [];
  const types = view.columns.map((column) => current.find((c) => c.name === column.name)?.type);
  if (!source || types.includes(undefined)) {
    await expect(server.query(sql), sql).rejects.toMatchObject({ name: 'ValidationException' });
  } else if (view.columns.every(({ type }, at) => type === types[at])) {
    // The guides do not say what a plain view returns after a column has changed its type.
    compare(view.name, await server.query(sql), view.columns, model.visible(source, source.rows));
  }
}

function compare(label: string, found: Result, columns: readonly Column[], rows: readonly Row[]) {
  const types = Object.fromEntries(columns.map(({ name, type }) => [name, type]));
  expect(found.types, `columns of ${label}`).toEqual(types);
  expect(textsOf(columns, found.rows), `rows of ${label}`).toEqual(textsOf(columns, rows));
}

export async function checkNames({ model, server }: Context): Promise<void> {
  expect(await server.list('SHOW DATABASES')).toEqual([...model.databases].sort());
  const names: string[] = [];
  for (const database of model.databases) {
    for (const name of await server.list(`SHOW TABLES FROM ${database}`))
      names.push(`${database}.${name}`);
  }
  expect(names.sort()).toEqual(model.names().sort());
}

/** Checks the order of the columns, the comments, which have the form `note1`, and properties. */
export async function checkDefinition({ server }: Context, relation: Relation): Promise<void> {
  const keyword = relation.kind === 'view' ? 'MATERIALIZED VIEW' : 'TABLE';
  const [sql = ''] = await server.list(`SHOW CREATE ${keyword} ${relation.name}`);
  const words = sql.split(/^(?:WITH|AS)/m)[0]!.match(/[\w:]+/g) ?? [];
  const declared = relation.kind === 'view' ? [] : relation.columns;
  const names = declared.map(({ name }) => name);
  const found = words.filter((word) => names.includes(word) || word.startsWith('note'));
  const columns = declared.flatMap(({ name, comment }) => [name, comment]);
  expect(found, sql).toEqual([...columns, relation.comment].filter(Boolean));
  const property = (name: string) => new RegExp(`\\b${name} = '?(\\w+)`).exec(sql)?.[1];
  const { retention } = relation;
  // The longest period is the default, and may be shown in several ways.
  if (retention.days <= REVEALING_DAYS) {
    expect(property(retention.property), sql).toBe(`${retention.days}d`);
  } else {
    const shown = property('retention') ?? property('magnetic_retention') ?? 'Infinity';
    expect(Number.parseFloat(shown), sql).toBeGreaterThanOrEqual(retention.days - 2);
  }
  if (relation.kind === 'view') return;
  const { partitionKey, hasMagneticWrites } = relation;
  expect(property('partition_key'), sql).toBe(partitionKey?.column.name);
  expect(property('partition_key_required') !== 'false', sql).toBe(
    partitionKey?.isRequired ?? true,
  );
  expect(property('magnetic_writes') !== 'false', sql).toBe(hasMagneticWrites);
}

export async function checkAll(context: Context): Promise<void> {
  await checkNames(context);
  await check(context);
  for (const relation of context.model.live()) await checkDefinition(context, relation);
}
