/**
 * Warns of a key of GROUP BY that looks like the alias of a select item, but names a column:
 *
 *     SELECT bin(time, 1h) AS time, avg(cpu) FROM hosts GROUP BY time
 *
 * A column takes precedence over an alias, as in Timestream, so this has a group for each raw time
 * and not for each hour. The result stays as it is, and the client is told.
 *
 * A warning is cached with the plan, which also serves statements with other constants. Its text
 * therefore quotes no constants, and has no line and column, which depend on their lengths.
 */

import type { Analysis } from '../analysis.ts';
import { structuralKey } from '../structural-key.ts';
import type { Expression } from '../typed.ts';
import type { SelectItem } from './select-items.ts';

export interface WrittenGrouping {
  readonly items: readonly SelectItem[];
  /** The keys that are written as the bare name of a column, by that name in lower case. */
  readonly namedColumns: ReadonlyMap<string, Expression>;
  readonly sets: readonly (readonly Expression[])[];
  /** Whether an item has no aggregate or window call, and so could be a key. */
  readonly canBeKey: (item: SelectItem) => boolean;
}

export function warnOfShadowedAliases(
  { items, namedColumns, sets, canBeKey }: WrittenGrouping,
  analysis: Analysis,
): void {
  let keys: ReadonlySet<string> | undefined;
  let selected: ReadonlySet<string> | undefined;
  for (const [at, item] of items.entries()) {
    const { name, aliased, expression } = item;
    const column = aliased && name !== undefined && namedColumns.get(name.toLowerCase());
    if (!column || !canBeKey(item)) continue;
    keys ??= new Set(sets.flat().map(structuralKey));
    if (keys.has(structuralKey(expression))) continue;
    // A query that also returns the column itself, or an exact cast of it, needs it as a key.
    selected ??= new Set(items.map((each) => structuralKey(withoutExactCast(each.expression))));
    if (selected.has(structuralKey(column))) continue;
    analysis.warn(
      `GROUP BY ${name} groups by the column '${name}', and not by the select item with that alias. ` +
        `To group by the item, write its position, ${at + 1}, in place of the name, or choose another alias.`,
    );
  }
}

/** Removes a cast that keeps different values different, and so leads to the same groups. */
function withoutExactCast(expression: Expression): Expression {
  if (expression.kind !== 'cast') return expression;
  const [from, to] = [expression.value.type.kind, expression.type];
  const isWhole = from === 'integer' || from === 'bigint';
  const isExact =
    to.kind === 'varchar'
      ? !('length' in to) && (isWhole || ['varchar', 'boolean', 'date', 'timestamp'].includes(from))
      : to.kind === 'bigint' && isWhole;
  return isExact ? expression.value : expression;
}
