/** Draws conditions with sub-queries, over the changed table itself or over another one. */
import { both, type Condition, type Context } from './context.ts';
import { cell, type Row, type Table, timeOf } from './model.ts';

/** The condition holds only until the next statement changes a table or the clock moves. */
export function subqueryCondition(context: Context, table: Table): Condition {
  const other = context.oneIn(3) ? context.table() : table;
  const visible = context.model.visible(other, other.rows);
  // The model cannot tell whether a query still shows such rows.
  if (visible.some((row) => row.mayBeGone)) return context.condition(table, table.rows);
  const inner = context.condition(other, visible);
  const selected = visible.filter(inner.matches);
  const from = `FROM ${other.name} o WHERE ${inner.sql}`;
  const times = selected.map(timeOf);
  const hasTime = (row: Row) => times.includes(timeOf(row));
  const isCorrelated = `${from} AND o.time = ${table.name}.time`;
  const choices: Condition[] = [
    { sql: `time IN (SELECT time ${from})`, matches: hasTime },
    { sql: `EXISTS (SELECT 1 ${isCorrelated})`, matches: hasTime },
    { sql: `NOT EXISTS (SELECT 1 ${isCorrelated})`, matches: (row) => !hasTime(row) },
    {
      sql: `time >= (SELECT max(time) ${from})`,
      matches: (row) => times.length > 0 && timeOf(row) >= Math.max(...times),
    },
  ];
  if (other === table) {
    const { name } = context.pick(table.columns);
    const isEqual = (a: Row, b: Row) => cell(a, name) !== null && cell(a, name) === cell(b, name);
    choices.push({
      sql: `(time, ${name}) IN (SELECT time, ${name} ${from})`,
      matches: (row) => selected.some((each) => timeOf(each) === timeOf(row) && isEqual(each, row)),
    });
  }
  const condition = context.pick(choices);
  return context.oneIn(3) ? both(condition, context.condition(table, table.rows)) : condition;
}
