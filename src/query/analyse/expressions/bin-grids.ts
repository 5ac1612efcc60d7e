/** Recognizes the calls that put times into constant bins: bin() and date_trunc(). */

import { quotedText } from '../../../base/text/sql-quotes.ts';
import { type BinGrid, gridOfUnit } from '../../../base/time/bins.ts';
import { zoneNamed } from '../../../base/time/zone-name.ts';
import { type Expression as Node, parseExpression, type Select } from '../../parse/api.ts';
import { gridOfCall } from '../functions/bin.ts';
import type { ColumnId, Expression } from '../typed.ts';

/** `evaluate` evaluates a constant. Returns undefined unless a column is put into valid bins. */
export function binnedColumn(
  call: Expression,
  evaluate: (constant: Expression) => unknown,
): { readonly time: ColumnId; readonly grid: BinGrid } | undefined {
  if (call.kind !== 'call' || call.type.kind !== 'timestamp') return undefined;
  const { name } = call.overload;
  const [first, second] = call.arguments;
  const time = name === 'bin' ? first : name === 'date_trunc' ? second : undefined;
  if (time?.kind !== 'column') return undefined;
  const grid =
    name === 'bin' ? gridOfBin(call.arguments, evaluate) : gridOfUnit(`${evaluate(first!)}`, 'UTC');
  const isValid = grid && (grid.nanos > 0n || grid.months > 0) && zoneNamed(grid.zone);
  return isValid ? { time: time.column, grid } : undefined;
}

function gridOfBin(args: readonly Expression[], evaluate: (constant: Expression) => unknown) {
  const given = gridOfCall(args);
  const or = (each: Expression | undefined, otherwise: unknown) =>
    each ? evaluate(each) : otherwise;
  const [nanos, months] = [or(given.nanos, 0n), or(given.months, 0)];
  const [zone, origin] = [or(given.zone, 'UTC'), or(given.origin, 0n)];
  if (typeof nanos !== 'bigint' || typeof origin !== 'bigint') return undefined;
  if (typeof months !== 'number' || typeof zone !== 'string') return undefined;
  return { nanos, months, zone, origin };
}

/**
 * A materialized view stores instants. This replaces each key and select item such as
 * `date_trunc('day', time AT TIME ZONE 'x')` by the call of bin() that gives its instant, and
 * returns the zone of each item.
 */
export function withInstantBins(select: Select): {
  readonly select: Select;
  readonly zones: readonly (string | undefined)[];
} {
  const bins = select.items.map((item) =>
    item.kind === 'select-expression' ? instantBin(item.value) : undefined,
  );
  const items = select.items.map((item, at) =>
    bins[at] ? { ...item, value: bins[at].call } : item,
  );
  const groupBy = select.groupBy && {
    ...select.groupBy,
    elements: select.groupBy.elements.map((each) =>
      'keys' in each
        ? { ...each, keys: each.keys.map((key) => instantBin(key)?.call ?? key) }
        : each,
    ),
  };
  return { select: { ...select, items, groupBy }, zones: bins.map((bin) => bin?.zone) };
}

function instantBin(node: Node): { readonly call: Node; readonly zone: string } | undefined {
  const [unit, truncated] = argumentsOf('date_trunc', node);
  const [binned, width, more] = argumentsOf('bin', node);
  const [time, name] = argumentsOf('at_timezone', truncated ?? binned);
  if (time === undefined || name?.kind !== 'string-literal' || more) return undefined;
  const zone = name.value;
  const { nanos, months, origin } = gridOfUnit(
    unit?.kind === 'string-literal' ? unit.value : '',
    zone,
  );
  const length = months > 0 ? `INTERVAL '${months}' MONTH` : `${nanos}ns`;
  const start = `TIMESTAMP '1970-01-0${origin === 0n ? 1 : 5} 00:00:00'`;
  const call = parseExpression(`bin(time, ${length}, ${quotedText(zone)}, ${start})`);
  const [, own, ...rest] = argumentsOf('bin', call);
  return { call: { ...call, arguments: [time, width ?? own!, ...rest] } as Node, zone };
}

function argumentsOf(name: string, node: Node | undefined): readonly Node[] {
  return node?.kind === 'call' && node.name.parts[0]?.name.toLowerCase() === name
    ? node.arguments
    : [];
}
