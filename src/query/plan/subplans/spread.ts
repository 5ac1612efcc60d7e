/**
 * Finds out how much of a query several workers can compute independently, each from a share of one
 * scan's rows. cuts.ts calls it. A relation can be computed in such *parts* if its rows are simply
 * those of all parts together.
 *
 * That depends on how the scan's rows are divided: in any way, or by a *key*, a dimension or the
 * measure name, so that rows with equal values are in the same part.
 *
 *     relation                                               requires
 *     filters, computed columns, joins with small tables     any division
 *     windows, groupings, DISTINCT                           a division by one of their keys
 *     joins of two large tables                              both divided by a join key
 */
import { noOtherFields } from '../../../base/fast-paths.ts';
import { expressionsOf, inputsOf, walk, walkExpression } from '../../analyse/tree.ts';
import type {
  ColumnId,
  Expression,
  Relation,
  RelationOf,
  Scan,
  ScanColumn,
  ScanId,
} from '../../analyse/typed.ts';
import { conjunctsOf } from '../predicate.ts';
import { scansOf } from '../scan-plan.ts';
import { keyTextOf } from '../typed-keys.ts';

/** A relation that can be computed in parts, and how its rows are divided among them. */
export interface Spread {
  readonly relation: Relation;
  /** The key of each scan that is divided by one. */
  readonly keys: ReadonlyMap<ScanId, ScanColumn>;
  /** The relation's columns that have the value of the key. */
  readonly columns: ReadonlySet<ColumnId>;
}

/** Whether a scan is small enough for every part to read all its rows. */
export type IsSmall = (scan: ScanId) => boolean;

/** Returns the relations from the scan up to the root, or none if the scan is in a sub-query. */
export function pathFrom(scan: ScanId, root: Relation): readonly Relation[] {
  if (root.kind === 'scan') return root.scan === scan ? [root] : [];
  const inputs = root.kind === 'join' && root.lateral ? [root.left] : inputsOf(root);
  const below = inputs.map((input) => pathFrom(scan, input)).find(({ length }) => length > 0);
  return below ? [...below, root] : [];
}

/** Returns the columns by which the scan's rows can be divided. */
export function keysOf({ columns }: Scan): readonly ScanColumn[] {
  return columns.filter(
    ({ source }) => source.kind === 'dimension' || source.kind === 'measure_name',
  );
}

/**
 * Takes a path from a scan up to the root, and returns a Spread for each relation until one cannot
 * be computed in parts. Without `key`, the scan's rows may be divided in any way.
 */
export function spreadsAlong(
  [relation, ...above]: readonly Relation[],
  key: ScanColumn | undefined,
  isSmall: IsSmall,
): readonly Spread[] {
  if (relation?.kind !== 'scan') return [];
  const keys = new Map(key && [[relation.scan, key]]);
  return spreadsAbove({ relation, keys, columns: new Set(key && [key.column.id]) }, above, isSmall);
}

/** Like spreadsAlong(), for a path that begins above `first`, whose rows are already divided. */
export function spreadsAbove(
  first: Spread,
  above: readonly Relation[],
  isSmall: IsSmall,
): readonly Spread[] {
  const spreads = [first];
  for (const next of above) {
    const spread = isRepeatable(next, isSmall) && spreadOf(next, spreads.at(-1)!, isSmall);
    if (!spread) break;
    spreads.push({ ...spread, relation: next });
  }
  return spreads;
}

/**
 * Returns how the relation's rows are divided, given how those of its input are, or undefined if it
 * needs the rows of several parts together.
 */
function spreadOf(relation: Relation, input: Spread, isSmall: IsSmall): Spread | undefined {
  const isKey = (each: Expression) => isKeyOf(input, each);
  const hasKey = (ids: readonly ColumnId[]) => ids.some((id) => input.columns.has(id));
  switch (relation.kind) {
    case 'filter':
    case 'project':
      return input;
    case 'extend': {
      const names = relation.additions.filter(({ expression }) => isKey(expression));
      return {
        ...input,
        columns: new Set([...input.columns, ...names.map(({ column }) => column.id)]),
      };
    }
    case 'window':
      return relation.calls.every(({ partitionBy }) => partitionBy.some(isKey)) ? input : undefined;
    case 'aggregate': {
      const kept = [...input.columns].filter((id) =>
        relation.sets.every((set) => set.includes(id)),
      );
      return kept.length > 0 ? { ...input, columns: new Set(kept) } : undefined;
    }
    case 'distinct':
      return hasKey(relation.columns.map(({ id }) => id)) ? input : undefined;
    case 'join':
      return joined(relation, input, isSmall);
    default:
      return undefined;
  }
}

function isKeyOf({ columns }: Spread, expression: Expression): boolean {
  const text = keyTextOf(expression);
  return text.kind === 'column' && columns.has(text.column);
}

/**
 * A join can be computed in parts if its other side is divided by the same key, or if that side is
 * small, so that every part can read all of it (a broadcast join).
 */
function joined(join: RelationOf<'join'>, own: Spread, isSmall: IsSmall): Spread | undefined {
  const { kind: _kind, lateral, type, left, right, condition, asof, ...rest } = join;
  noOtherFields(rest);
  const side = own.relation === left ? 'left' : 'right';
  const otherSide = side === 'left' ? right : left;
  const isPreserved = type === 'inner' || type === side;
  const other = lateral ? undefined : dividedAlike(otherSide, own, condition, isSmall);
  if (other === undefined) {
    // An ASOF join has to see all right rows to find the nearest.
    const mayBroadcast = isPreserved && !(asof && side === 'right');
    return mayBroadcast && isBroadcast(otherSide, isSmall) ? own : undefined;
  }
  // An outer join makes the key of a side NULL where that side has no match, and this happens in
  // every part. Such a column no longer tells which part a row is in.
  const whole =
    type === 'inner' ? [own, other] : type === 'full' ? [] : [isPreserved ? own : other];
  const columns = new Set(whole.flatMap((each) => [...each.columns]));
  return { relation: join, keys: new Map([...own.keys, ...other.keys]), columns };
}

/**
 * Returns a division of the join's other side by a key that the condition equates with the key of
 * `own`. Matching rows are then in the same part.
 */
function dividedAlike(
  side: Relation,
  own: Spread,
  condition: Expression | undefined,
  isSmall: IsSmall,
): Spread | undefined {
  const compared = (condition ? conjunctsOf(condition) : []).flatMap((each) =>
    each.kind === 'operation' && each.operator === '='
      ? each.operands.filter((_, at) => isKeyOf(own, each.operands[1 - at]!))
      : [],
  );
  const scans = compared.length > 0 ? scansOf(side) : [];
  const scan = scans.find((each) => !isSmall(each.scan)) ?? scans[0];
  if (scan === undefined) return undefined;
  const path = pathFrom(scan.scan, side);
  return keysOf(scan)
    .map((key) => spreadsAlong(path, key, isSmall)[path.length - 1])
    .find((spread) => spread && compared.some((each) => isKeyOf(spread, each)));
}

/**
 * The relations that return the same rows in every part. Those of others, such as a limited sort,
 * may depend on the order of their input.
 */
const DETERMINISTIC: ReadonlySet<Relation['kind']> = new Set([
  'single-row',
  'values',
  'unnest',
  'filter',
  'project',
  'extend',
  'distinct',
  'set',
] as const);

/**
 * Whether every part can compute the whole relation: it is deterministic, and its scans are small.
 */
function isBroadcast(relation: Relation, isSmall: IsSmall): boolean {
  const check = repeatability(isSmall);
  walk(relation, check);
  return check.holds;
}

/** Whether every part can evaluate the relation's own expressions, and gets the same values. */
export function isRepeatable(relation: Relation, isSmall: IsSmall): boolean {
  const check = repeatability(isSmall);
  for (const expression of expressionsOf(relation)) walkExpression(expression, check);
  return check.holds;
}

/**
 * Returns a tree visitor whose `holds` becomes false at a large scan or at anything that is not
 * deterministic.
 */
function repeatability(isSmall: IsSmall) {
  const check = {
    holds: true,
    relation(each: Relation): void {
      if (each.kind === 'scan') check.holds &&= isSmall(each.scan);
      else check.holds &&= each.kind === 'join' ? !each.asof : DETERMINISTIC.has(each.kind);
    },
    expression(each: Expression): void {
      check.holds &&= each.kind !== 'call' || each.overload.volatility !== 'volatile';
    },
  };
  return check;
}
