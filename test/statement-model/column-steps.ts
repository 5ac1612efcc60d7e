/** The steps that add, rename, convert, drop and comment on columns and measures. */
import { declaration, TYPES } from './catalog-steps.ts';
import { check, checkDefinition } from './checks.ts';
import { type Context, equals, literal, type Step } from './context.ts';
import {
  anyOf,
  type Column,
  cell,
  columnsOf,
  hasValue,
  isLive,
  type Refusal,
  type Row,
  refusalBy,
  type Table,
  type Type,
  type Value,
  type View,
  valueColumn,
} from './model.ts';
import { deleteWhere } from './row-steps.ts';

interface Alteration {
  readonly sql: string;
  readonly refusal: Refusal;
  readonly breaks?: (view: View) => Refusal;
  readonly apply: () => void;
}

/** A change that breaks a view is refused. If the view is dropped, its UNDELETE is refused. */
async function alter(context: Context, table: Table, alteration: Alteration): Promise<void> {
  const { sql, breaks = () => false, apply } = alteration;
  const views = context.model.viewsOf(table);
  const refusal = anyOf(alteration.refusal, ...views.filter(isLive).map(breaks));
  if (await context.server.execute(`ALTER TABLE ${table.name} ${sql}`, refusal)) {
    for (const view of views.filter((each) => !isLive(each))) {
      view.undeleteRefusal = anyOf(view.undeleteRefusal ?? false, breaks(view));
    }
    apply();
  }
  await checkDefinition(context, table);
  await check(context, table);
}

const reads = (name: string) => (view: View) => view.key === name || view.argument === name;
const storedRows = (table: Table): Row[] => [...table.rows, ...table.deleted];

function pickUnread(context: Context, table: Table, columns: readonly Column[]): Column {
  const views = context.model.viewsOf(table).filter(isLive);
  return context.prefer(columns, ({ name }) => !views.some(reads(name)));
}

export const addColumn: Step = async (context) => {
  const table = context.table();
  const name = context.pick([context.newName('added'), ...table.droppedColumns]);
  const column: Column =
    table.kind === 'single' || context.oneIn(4)
      ? { name, type: 'varchar', role: 'dimension' }
      : { name, type: context.pick(TYPES), role: 'measure' };
  column.comment = context.comment();
  const exists = table.columns.some((other) => other.name === name);
  const guard = context.pick(['', 'IF NOT EXISTS ']);
  await alter(context, table, {
    sql: `ADD COLUMN ${guard}${declaration(column)}`,
    refusal: exists && !guard,
    apply() {
      if (!exists) table.columns.push(column);
    },
  });
};

export async function renameColumn(context: Context, table = context.table()): Promise<void> {
  const measures = table.kind === 'multi' ? columnsOf(table, 'measure') : [];
  const column = pickUnread(context, table, [...columnsOf(table, 'dimension'), ...measures]);
  const from = column.name;
  const isTaken = context.oneIn(8);
  const others = table.columns.filter((other) => other !== column);
  const to = isTaken ? context.pick(others).name : context.newName('r');
  await alter(context, table, {
    sql: `RENAME COLUMN ${from} TO "${to}"`,
    refusal: isTaken,
    breaks: reads(from),
    apply() {
      column.name = to;
      table.droppedColumns.length = 0;
      for (const row of storedRows(table))
        row.cells = { ...row.cells, [from]: null, [to]: cell(row, from) };
    },
  });
}

export async function dropColumn(
  context: Context,
  table = context.table(context.oneIn(4) ? 'single' : 'multi'),
): Promise<void> {
  if (table.kind === 'single') return await dropMeasure(context, table, 'COLUMN');
  const isMeasure = columnsOf(table, 'measure').length > 1 && !context.oneIn(8);
  const column = pickUnread(context, table, columnsOf(table, isMeasure ? 'measure' : 'dimension'));
  await alter(context, table, {
    sql: `DROP COLUMN ${column.name}`,
    refusal: !isMeasure,
    breaks: reads(column.name),
    apply() {
      table.columns = table.columns.filter((other) => other !== column);
      table.droppedColumns.push(column.name);
      for (const row of storedRows(table)) row.cells = { ...row.cells, [column.name]: null };
    },
  });
}

export async function dropMeasure(
  context: Context,
  table = context.table('single'),
  keyword = 'MEASURE',
) {
  const { model } = context;
  const name = context.pick([...table.measures.keys()]) ?? 'none';
  const where = equals('measure_name', 'varchar', name);
  if (!context.oneIn(4)) await deleteWhere(context, table, where);
  const rows = table.rows.filter(where.matches);
  const views = model.viewsOf(table);
  await alter(context, table, {
    sql: `DROP ${keyword} ${name}`,
    refusal: anyOf(
      !table.measures.has(name) || model.visible(table, rows).length > 0,
      views.length > 0 && rows.length > 0 && 'may',
      views.some(isLive) && rows.some((row) => !row.mayBeGone),
    ),
    breaks: (view) => (view.measure ?? name) === name && 'may',
    apply() {
      table.measures.delete(name);
      // It may be this measure whose new type has kept a view from being restored.
      for (const view of views) view.undeleteRefusal &&= 'may';
      table.rows = table.rows.filter((row) => !where.matches(row));
      table.deleted = table.deleted.filter((row) => !where.matches(row));
    },
  });
}

/** Returns undefined if the CAST fails. */
function cast(value: Value, type: Type): Value | undefined {
  if (value === null) return null;
  if (type === 'varchar') return String(value);
  if (Number.isNaN(Number(value))) return undefined;
  return type === 'bigint' ? Math.round(Number(value)) : Number(value);
}

function drawConversion(context: Context, name: string, from: Type) {
  const type: Type = from === 'bigint' ? context.pick(['double', 'varchar']) : 'bigint';
  const filler = context.value(type);
  const tried = from === 'timestamp' ? `to_milliseconds(${name})` : `TRY_CAST(${name} AS ${type})`;
  const choices: { using: string; convert: (value: Value) => Value | undefined }[] = [
    { using: ` USING ${tried}`, convert: (value) => cast(value, type) ?? null },
    {
      using: ` USING coalesce(${tried}, ${literal(filler, type)})`,
      convert: (value) => cast(value, type) ?? filler,
    },
  ];
  if (from !== 'timestamp') choices.push({ using: '', convert: (value) => cast(value, type) });
  return { type, ...context.pick(choices) };
}

export async function setDataType(context: Context, table = context.table()): Promise<void> {
  const isSingle = table.kind === 'single';
  if (isSingle && table.measures.size === 0)
    return await setDataType(context, context.table('multi'));
  const column = pickUnread(context, table, columnsOf(table, 'measure'));
  const [name, oldType] = isSingle ? context.pick([...table.measures]) : [column.name, column.type];
  const from = isSingle ? valueColumn(oldType) : name;
  const { type, using, convert } = drawConversion(context, from, oldType);
  const to = isSingle ? valueColumn(type) : name;
  const rows = storedRows(table).filter((row) => !isSingle || cell(row, 'measure_name') === name);
  const converted = (row: Row) => ({
    ...row.cells,
    [from]: null,
    [to]: convert(cell(row, from)) ?? null,
  });
  const fails = (row: Row) =>
    convert(cell(row, from)) === undefined ||
    (table.kind !== 'multi' &&
      cell(row, from) !== null &&
      !hasValue(table, { cells: converted(row) }, 'measure'));
  await alter(context, table, {
    sql: `ALTER COLUMN ${name} SET DATA TYPE ${type}${using}`,
    refusal: refusalBy(rows, (some) => some.some(fails)),
    breaks: (view) =>
      (reads(from)(view) || reads(to)(view)) && ((view.measure ?? name) === name || 'may'),
    apply() {
      for (const row of rows) row.cells = converted(row);
      if (isSingle) table.measures.set(name, type);
      else column.type = type;
    },
  });
}

export const commentOn: Step = async (context) => {
  const table = context.pick(context.model.live());
  const column =
    table.kind === 'view' || context.oneIn(3) ? undefined : context.pick(table.columns);
  const target = column ? `COLUMN ${table.name}."${column.name}"` : `TABLE ${table.name}`;
  const owner = column ?? table;
  owner.comment = context.oneIn(owner.comment ? 2 : 8) ? null : context.newName('note');
  await context.server.execute(`COMMENT ON ${target} IS ${literal(owner.comment, 'varchar')}`);
  await checkDefinition(context, table);
};
