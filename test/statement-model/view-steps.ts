/** The steps that create, drop and correct plain and materialized views. */
import { drop, hasViews, rename, undeleteNamed } from './catalog-steps.ts';
import { adoptFinalBins, check, checkAll, checkDefinition, checkNames } from './checks.ts';
import { dropColumn, dropMeasure, renameColumn, setDataType } from './column-steps.ts';
import {
  both,
  type Condition,
  type Context,
  commentClause,
  DIMENSION_VALUES,
  equals,
  literal,
  nameList,
  type Step,
} from './context.ts';
import { expiredBins } from './expiry.ts';
import type { Row } from './model.ts';
import {
  allColumns,
  binOf,
  columnsOf,
  HOUR_MS,
  isLive,
  type Relation,
  timeOf,
  type View,
} from './model.ts';
import { constant, deleteWhere, increment, insertValues, updateWhere } from './row-steps.ts';
import { DEFAULT_RETENTION, drawRetention, jump, reveal, setRetention } from './time-steps.ts';

const LEVELS_MAX = 4;

function levelOf(relation: Relation): number {
  return relation.kind === 'view' ? 1 + levelOf(relation.source) : 0;
}

function drawView(context: Context, source: Relation): View {
  const { name, type } = context.pick(columnsOf(source, 'measure'));
  const isNumeric = type === 'bigint' || type === 'double';
  const measures = source.kind === 'single' && context.oneIn(2) ? [...source.measures] : [];
  return {
    kind: 'view',
    name: context.relationName('view'),
    comment: context.comment(),
    source,
    widthMs: context.pick([1, 6, 24, 7 * 24]) * HOUR_MS,
    key: context.pick(columnsOf(source, 'dimension')).name,
    aggregate: isNumeric ? context.pick(['sum', 'sum', 'max']) : 'count',
    argument: name,
    measure: measures.find((measure) => measure[1] === type)?.[0],
    columns: [
      { name: 'time', type: 'timestamp', role: 'time' },
      { name: 'k', type: 'varchar', role: 'dimension' },
      { name: 'total', type: isNumeric ? type : 'bigint', role: 'measure' },
      { name: 'n', type: 'bigint', role: 'measure' },
    ],
    rows: [],
    retention: context.oneIn(4) ? drawRetention(context) : DEFAULT_RETENTION,
    expiredTimes: new Set(),
    graceFromMs: 0,
    finalBeforeMs: 0,
    finalBins: new Set(),
  };
}

/** All of the CREATE statement from the name on. */
function definitionOf(view: View): string {
  const { days } = view.retention;
  const parts = [
    view.name + commentClause(view),
    days !== DEFAULT_RETENTION.days && `WITH (retention = ${days}d)`,
    `AS SELECT bin(time, ${view.widthMs / HOUR_MS}h) AS time, ${view.key} AS k,`,
    `${view.aggregate}(${view.argument}) AS total, count(*) AS n FROM ${view.source.name}`,
    view.measure && `WHERE measure_name = '${view.measure}'`,
    'GROUP BY 1, 2',
  ];
  return parts.filter(Boolean).join(' ');
}

function createHead(context: Context, keyword: string): string {
  return context.pick([
    `CREATE ${keyword}`,
    `CREATE ${keyword} IF NOT EXISTS`,
    `CREATE OR REPLACE ${keyword}`,
  ]);
}

export const createMaterializedView: Step = async (context) => {
  const { model, server } = context;
  const source = context.prefer(model.live(), ({ rows }) => rows.length > 0);
  const view = drawView(context, source);
  // The view gets its current bin even if that has lost rows, so the model must learn which.
  const currentMs = binOf(model.nowMs, view.widthMs);
  const mayBeLost = (row: Row) => row.mayBeGone && timeOf(row) >= currentMs;
  // Deleted rows cannot be revealed.
  if (source.kind !== 'view' && source.deleted.some(mayBeLost)) return;
  const isUncertain = source.rows.some(mayBeLost);
  const { retention } = source;
  if (isUncertain) await reveal(context, source);
  const isFree = model.isFree(view.name);
  const head = isFree ? createHead(context, 'MATERIALIZED VIEW') : 'CREATE MATERIALIZED VIEW';
  if (
    await server.execute(`${head} ${definitionOf(view)}`, !isFree || levelOf(view) > LEVELS_MAX)
  ) {
    await checkDefinition(context, view);
    model.relations.push(view);
    await adoptFinalBins(context);
    // To a stacked view, the bins that this one could not compute are like expired rows.
    for (const binMs of expiredBins(view)) {
      if (binMs < view.finalBeforeMs) view.expiredTimes.add(binMs);
    }
  }
  if (isUncertain) await setRetention(context, source, retention);
  else await check(context, source);
};

/** Creates a materialized view under a name that is in use. No such statement changes any bin. */
export const recreateMaterializedView: Step = async (context) => {
  const { model, server } = context;
  const view = context.prefer(model.views(), ({ finalBeforeMs }) => finalBeforeMs > 0);
  if (!view) return await createMaterializedView(context);
  const replace = 'CREATE OR REPLACE MATERIALIZED VIEW';
  const other = context.pick<View>([
    { ...view, widthMs: 2 * view.widthMs },
    { ...view, aggregate: view.aggregate === 'count' ? 'max' : 'count' },
    { ...drawView(context, context.table()), name: view.name },
  ]);
  const queryOf = (each: View) => definitionOf(each).split(' AS SELECT ')[1];
  const form = context.pick(['same', 'same', 'different', 'keep', 'other kind']);
  if (form === 'keep') {
    const definition = definitionOf({ ...view, widthMs: 2 * view.widthMs, comment: 'note0' });
    await server.execute(`CREATE MATERIALIZED VIEW IF NOT EXISTS ${definition}`);
  } else if (form === 'other kind') {
    const { name } = context.pick([...model.tables(), ...model.plainViews]);
    await server.execute(`${replace} ${definitionOf({ ...view, name })}`, true);
  } else if (form === 'different' && queryOf(other) !== queryOf(view)) {
    await server.execute(`${replace} ${definitionOf(other)}`, true);
  } else {
    // A replacement takes the clauses of the new statement.
    const changes: Partial<View>[] = [
      {},
      { retention: drawRetention(context) },
      { retention: DEFAULT_RETENTION },
      { comment: context.newName('note') },
    ];
    const change = context.pick(changes);
    await server.execute(`${replace} ${definitionOf({ ...view, ...change })}`);
    Object.assign(view, change);
    view.graceFromMs = Math.max(view.graceFromMs, model.nowMs);
    await context.advance();
  }
  await checkAll(context);
};

export const refreshView: Step = async (context) => {
  const { model, server } = context;
  const view = context.oneIn(6) ? undefined : context.pick(model.views());
  const name = view?.name ?? `${context.pick([...model.databases])}.nothing`;
  await server.execute(`REFRESH MATERIALIZED VIEW ${name}`, !view);
  if (view) await check(context, view);
};

export const createPlainView: Step = async (context) => {
  const { model, server } = context;
  const source = context.pick(model.live());
  const name =
    (context.oneIn(2) && context.pick(model.plainViews)?.name) || context.relationName('plain');
  const old = model.plainViews.find((view) => view.name === name);
  const isStar = context.oneIn(2);
  const columns = structuredClone(
    isStar ? allColumns(source) : context.shuffled(source.columns).slice(0, 3),
  );
  const head = createHead(context, 'VIEW');
  const security = context.pick(['', '', ' SECURITY DEFINER', ' SECURITY INVOKER']);
  const clauses = commentClause({ comment: context.comment() }) + security;
  const query = `SELECT ${isStar ? '*' : nameList(columns)} FROM ${source.name}`;
  const sql = `${head} ${name}${clauses} AS ${query}`;
  if (head.endsWith('EXISTS') && model.names().includes(name)) {
    await server.execute(sql, !old && 'may');
  } else if (await server.execute(sql, !model.isFree(name) && !(old && head.includes('REPLACE')))) {
    model.plainViews = model.plainViews.filter((view) => view !== old);
    model.plainViews.push({ name, sourceName: source.name, columns });
  }
  await checkNames(context);
  await check(context, old ? undefined : source);
};

export const createView: Step = async (context) => {
  await context.pick([createMaterializedView, createMaterializedView, createPlainView])(context);
};

export const dropView: Step = async (context) => {
  const { model, server } = context;
  const view = context.pick([...model.views(), ...model.plainViews]);
  if (!view) return void (await server.execute(`DROP VIEW ${context.table().name}`, true));
  if ('kind' in view) return await drop(context, view);
  await server.execute(`DROP VIEW ${context.pick(['', 'IF EXISTS '])}${view.name}`);
  model.plainViews = model.plainViews.filter((other) => other !== view);
  await checkNames(context);
};

export const changeSourceOfDroppedView: Step = async (context) => {
  const view = context.pick(context.model.views().filter((each) => !hasViews(context, each)));
  if (!view) return;
  const { source } = view;
  await drop(context, view);
  if (source.kind === 'view') {
    await context.pick([rename, reveal])(context, source);
  } else {
    const dropPart = source.kind === 'multi' ? dropColumn : dropMeasure;
    await context.pick([rename, renameColumn, setDataType, dropPart, insertValues])(
      context,
      source,
    );
  }
  if (context.oneIn(4)) await jump(context);
  await undeleteNamed(context, view.name);
};

function finalBins({ finalBeforeMs }: View): Condition {
  return {
    sql: `time < ${literal(finalBeforeMs, 'timestamp')}`,
    matches: (row) => timeOf(row) < finalBeforeMs,
  };
}

/** Deletes, renames or adjusts one key in a table, and then in the final bins of its views. */
export const correctAllBins: Step = async (context) => {
  const { model, server } = context;
  const views = model.views().filter((view) => levelOf(view) === 1);
  const first = context.prefer(views, (view) => view.rows.some(finalBins(view).matches));
  if (!first) return;
  const [from, to] = [context.pick(DIMENSION_VALUES), context.newName('key')];
  const action = context.pick(['delete', 'delete', 'rename', 'adjust']);
  const correct = async (relation: Relation, key: string): Promise<void> => {
    const keyed = equals(key, 'varchar', from);
    const where = relation.kind === 'view' ? both(keyed, finalBins(relation)) : keyed;
    const column = (name: string) => relation.columns.find((each) => each.name === name)!;
    if (relation.kind === 'view' && relation.finalBeforeMs === 0) {
      await server.execute(`DELETE FROM ${relation.name} WHERE ${keyed.sql}`, true);
    } else if (action === 'delete') {
      await deleteWhere(context, relation, where);
    } else if (action === 'rename') {
      await updateWhere(context, relation, [constant(column(key), to)], where);
    } else if (relation.kind === 'view') {
      await updateWhere(context, relation, [increment(column('total'))], where);
    }
    for (const view of model.viewsOf(relation).filter(isLive)) {
      if (view.key === key) await correct(view, 'k');
    }
  };
  await correct(first.source, first.key);
};
