/** Generates ASOF joins, interpolations and groupings with FILL, which Trino lacks. */
import { Aggregates } from './aggregates.ts';
import type { Context, Scope, Term } from './context.ts';
import { sampledTable, TABLE, TABLE_COLUMNS } from './table.ts';

/**
 * Joins the table with those of its rows that satisfy `where`. Its times are unique, so none tie.
 */
export function asofSource(context: Context, where: string): Scope & { readonly from: string } {
  const { choices, options } = context;
  const [left, right] = [context.newName('l'), context.newName('r')];
  const rows = where === '' ? options.table : `(SELECT * FROM ${options.table}${where})`;
  const keys = TABLE.series.filter(() => choices.chance(40));
  const shift = choices.pick(['', '', ` - ${context.interval(options.dataset.spanMs / 5)}`]);
  const conditions = [
    ...keys.map((key) => `${left}.${key} = ${right}.${key}`),
    `${left}.time${shift} ${choices.pick(['>', '>=', '<', '<='])} ${right}.time`,
  ];
  const join = choices.pick(['ASOF JOIN', 'ASOF LEFT JOIN']);
  return {
    from: `${options.table} ${left} ${join} ${rows} ${right} ON ${conditions.join(' AND ')}`,
    columns: [left, right].flatMap((side) =>
      TABLE_COLUMNS.map(({ sql, type }) => ({ sql: `${side}.${sql}`, type })),
    ),
    series: [left, right].flatMap((side) => TABLE.series.map((name) => `${side}.${name}`)),
    uniqueTime: `${left}.time`,
  };
}

/** Reads the time series of some rows at the times of others. */
export function interpolatedQuery(context: Context, where: string) {
  const { choices } = context;
  const key = choices.pick(TABLE.series);
  const curves = `SELECT ${key} AS k, create_time_series(time, d) AS curve FROM ${sampledTable(context, 10)}${where} GROUP BY 1`;
  const value = choices.pick(['locf(curve, time)', 'linear(curve, time)', 'fill(curve, time, -1)']);
  const [time, name] = [context.newName('c'), context.newName('c')];
  const from = `${sampledTable(context, 5)} ${choices.pick(['JOIN', 'LEFT JOIN'])} (${curves}) ON ${key} = k`;
  const columns: readonly Term[] = [
    { sql: time, type: 'time' },
    { sql: name, type: 'approximate' },
  ];
  return {
    sql: `SELECT time AS ${time}, interpolate_${value} AS ${name} FROM ${from}`,
    columns,
    series: [],
  };
}

/** The bins are narrow, so that `where` leaves some of them empty. */
export function filledQuery(context: Context, where: string) {
  const { choices, options } = context;
  const ms = options.dataset.spanMs / choices.pick([5, 1, 20]);
  const bin = choices.chance(30) ? context.shiftedBin('time', ms) : context.bin('time', ms);
  const keys = TABLE.series.filter(() => choices.chance(40));
  const value = choices.rule('item', () => new Aggregates(context, TABLE).aggregate());
  const isNumber = value.type === 'double' || value.type === 'int';
  const isCall = /^(min|max|sum|count)\(/.test(value.sql) && isNumber;
  const method = choices.pick(['PREVIOUS', 'NULL', ...(isCall ? ['LINEAR', 'LINEAR', '7'] : [])]);
  const isInexact = method === 'LINEAR' && value.type === 'double';
  const terms: readonly Term[] = [
    ...keys.map((sql): Term => ({ sql, type: 'string' })),
    { sql: bin, type: 'time' },
    isInexact ? { ...value, type: 'real' } : value,
  ];
  const columns = terms.map(({ type }) => ({ sql: context.newName('c'), type }));
  const names = columns.map(({ sql }) => sql);
  const list = terms.map(({ sql }, at) => `${sql} AS ${names[at]}`).join(', ');
  const groupBy = `GROUP BY ${names.slice(0, -1).join(', ')} FILL (${method})`;
  const sql = `SELECT ${list} FROM ${options.table}${where} ${groupBy}`;
  return { sql, columns, series: names.slice(0, keys.length) };
}
