/**
 * Turns the syntax tree of a query into a function that computes its rows, clause by clause as the
 * SQL standard defines them. Only two things are not done naively, and neither changes a result:
 * a query remembers its rows for each combination of outer values, and a join skips the pairs of
 * rows that differ in columns which its condition requires to be equal.
 */
import type * as ast from '../../../src/query/parse/api.ts';
import { Expressions, fieldOf } from './expressions.ts';
import type { Field, Position, Relation, Scope } from './scope.ts';
import {
  distinct,
  grouped,
  keyOf,
  orderKeys,
  type Row,
  type Time,
  Unsupported,
  type Value,
} from './values.ts';

export function compileQuery(query: ast.Query, outerScope: Scope): Relation {
  for (const named of query.with?.queries ?? [])
    outerScope.statement.named.set(named.name.name, named.query);
  const scope = outerScope.inner();
  const { fields, rows } = compileBody(query.body, scope, query.orderBy);
  const from = Number(query.offset?.rows ?? 0);
  const until = from + Number(query.limit?.rows ?? Infinity);
  const results = new Map<string, readonly Row[]>();
  return {
    fields,
    rows(outer) {
      const key = keyOf(scope.outerColumns.map((read) => read(outer)));
      if (!results.has(key)) results.set(key, rows({ row: [], outer }).slice(from, until));
      return results.get(key)!;
    },
  };
}

function compileBody(
  body: ast.QueryBody,
  scope: Scope,
  orderBy: readonly ast.SortItem[] = [],
): Relation {
  if (body.kind === 'select') return compileSelect(body, scope, orderBy);
  if (body.kind !== 'set-operation' || orderBy.length > 0) throw new Unsupported(body.kind);
  const [left, right] = [compileBody(body.left, scope), compileBody(body.right, scope)];
  return {
    fields: left.fields,
    rows(outer) {
      const others = new Set(right.rows(outer).map(keyOf));
      const rows =
        body.operator === 'union'
          ? [...left.rows(outer), ...right.rows(outer)]
          : left
              .rows(outer)
              .filter((row) => others.has(keyOf(row)) === (body.operator !== 'except'));
      return body.distinct ? distinct(rows, (row) => row) : rows;
    },
  };
}

function compileSelect(
  select: ast.Select,
  outerScope: Scope,
  orderBy: readonly ast.SortItem[],
): Relation {
  const source: Relation = select.from
    ? compileFrom(select.from, outerScope)
    : { fields: [], rows: () => [[]] };
  const scope = outerScope.inner(source.fields);
  const expressions = new Expressions(scope, compileQuery);
  const test = (node: ast.Expression | undefined) => {
    const condition = node ? expressions.of(node) : () => true;
    return (position: Position) => condition(position) === true;
  };
  /** Replaces the position or the alias of a result column by its expression. */
  const expanded = (key: ast.Expression): ast.Expression => {
    const item = select.items.find((each, at) =>
      key.kind === 'integer-literal'
        ? at + 1 === Number(key.text)
        : key.kind === 'identifier' && 'alias' in each && each.alias?.name === key.name,
    );
    return item?.kind === 'select-expression' ? item.value : key;
  };
  const items = select.items.flatMap((item) => {
    if (item.kind !== 'select-expression')
      return source.fields.map((field) => ({ name: field.name, value: scope.resolve(field) }));
    const name = item.alias?.name ?? fieldOf(item.value)?.name ?? '';
    return { name, value: expressions.of(item.value) };
  });
  const [where, having] = [test(select.where), test(select.having)];
  const keysOf = expressions.list(orderBy.map(({ key }) => expanded(key)));
  const sets = select.groupBy
    ? groupingSetsOf(select.groupBy).map((set) => set.map(expanded))
    : expressions.hasAggregates && [[]];
  const group = sets && compileGrouping(sets, scope, expressions);
  return {
    fields: items.map(({ name }) => ({ name })),
    rows(outer) {
      const kept = source
        .rows(outer)
        .map((row): Position => ({ row, outer }))
        .filter(where);
      const positions = group ? group(kept, outer).filter(having) : kept;
      for (const addWindow of expressions.windows) addWindow(positions);
      const rows = positions
        .map((position) => ({
          row: items.map(({ value }) => value(position)),
          keys: keysOf(position),
        }))
        .sort((a, b) => orderKeys(a.keys, b.keys, orderBy))
        .map(({ row }) => row);
      return select.distinct ? distinct(rows, (row) => row) : rows;
    },
  };
}

// --- groups ---

type Keys = readonly ast.Expression[];

function groupingSetsOf({ elements, fill, distinct: isDistinct }: ast.GroupBy): readonly Keys[] {
  if (fill !== undefined) throw new Unsupported('FILL');
  const setsOf = (element: ast.GroupingElement): readonly Keys[] => {
    if (element.kind === 'grouping-sets') return element.sets;
    const { kind, keys } = element;
    if (kind === 'simple-grouping') return [keys];
    if (kind === 'rollup') return [keys, ...keys.map((_, at) => keys.slice(0, at))];
    return keys.reduce<Keys[]>((sets, key) => sets.flatMap((set) => [set, [...set, key]]), [[]]);
  };
  const sets = elements.reduce<readonly Keys[]>(
    (all, element) => all.flatMap((set) => setsOf(element).map((more) => [...set, ...more])),
    [[]],
  );
  const namesOf = (set: Keys) => [...new Set(set.map((key) => fieldOf(key)!.name))].sort();
  return isDistinct ? distinct(sets, namesOf) : sets;
}

/** The keys are columns if there are several sets. */
function compileGrouping(sets: readonly Keys[], scope: Scope, expressions: Expressions) {
  const columnsOf = (keys: Keys) =>
    sets.length === 1 ? [] : keys.map((key) => scope.indexOf(fieldOf(key)!));
  const all = sets.map((set) => ({
    isTotal: set.length === 0,
    keysOf: expressions.list(set),
    absent: columnsOf(sets.flat()).filter((at) => !columnsOf(set).includes(at)),
  }));
  return (positions: readonly Position[], outer: Position): Position[] =>
    all.flatMap(({ isTotal, keysOf, absent }) =>
      (isTotal ? [positions] : [...grouped(positions, keysOf).values()]).map((group) => {
        const row = scope.fields.map((_, at) =>
          absent.includes(at) ? null : (group[0]?.row[at] ?? null),
        );
        return { row, outer, group, absent };
      }),
    );
}

// --- FROM ---

function compileFrom(node: ast.Relation, scope: Scope): Relation {
  switch (node.kind) {
    case 'table': {
      const name = node.name.parts.at(-1)!.name;
      const named = scope.statement.named.get(name);
      return withName(named ? compileQuery(named, scope) : scope.statement.table, name);
    }
    case 'derived-table':
      return compileQuery(node.query, scope);
    case 'aliased':
      return withName(compileFrom(node.relation, scope), node.alias.name);
    case 'join':
      return compileJoin(node, scope);
    default:
      throw new Unsupported(node.kind);
  }
}

function withName({ fields, rows }: Relation, table: string): Relation {
  return { fields: fields.map(({ name }): Field => ({ table, name })), rows };
}

function compileJoin(join: ast.Join, outerScope: Scope): Relation {
  if (join.criteria?.kind !== 'on') throw new Unsupported('a join without ON');
  const { condition } = join.criteria;
  const conjuncts =
    condition.kind === 'logical' && condition.operator === 'and' ? condition.operands : [condition];
  const left = compileFrom(join.left, outerScope);
  // The right side of a lateral join is computed for each left row.
  const lateral = join.right.kind === 'aliased' ? join.right.relation : undefined;
  const right =
    lateral?.kind === 'lateral'
      ? withName(
          compileQuery(lateral.query, outerScope.inner(left.fields)),
          (join.right as ast.Aliased).alias.name,
        )
      : compileFrom(join.right, outerScope);
  const scope = outerScope.inner([...left.fields, ...right.fields]);
  const expressions = new Expressions(scope, compileQuery);
  const matches = expressions.of(condition);
  const width = left.fields.length;
  const equal = equalColumns(conjuncts, scope, width);
  const nearest = join.asof && nearestOf(conjuncts.at(-1) as ast.Binary, expressions);
  const nulls = ({ fields }: Relation) => fields.map((): Value => null);
  return {
    fields: scope.fields,
    rows(outer) {
      const rows: Row[] = [];
      const others = lateral?.kind === 'lateral' ? undefined : right.rows(outer);
      const byKey = others && grouped(others, (row) => equal.map(([, at]) => row[at]!));
      const unmatched = new Set(others);
      for (const own of left.rows(outer)) {
        const candidates = byKey
          ? (byKey.get(keyOf(equal.map(([at]) => own[at]!))) ?? [])
          : right.rows({ row: own, outer });
        const position = { row: [...own, ...nulls(right)], outer };
        const paired = (other: Row): Position => {
          for (let at = 0; at < other.length; at++) position.row[width + at] = other[at]!;
          return position;
        };
        const found = (nearest?.(candidates, paired) ?? candidates).filter(
          (other) => matches(paired(other)) === true,
        );
        for (const other of found) {
          unmatched.delete(other);
          rows.push([...own, ...other]);
        }
        if (found.length === 0 && (join.type === 'left' || join.type === 'full'))
          rows.push([...own, ...nulls(right)]);
      }
      if (join.type === 'right' || join.type === 'full')
        for (const other of unmatched) rows.push([...nulls(left), ...other]);
      return rows;
    },
  };
}

/** Returns the positions in both sides of the columns that conjuncts such as `l.a = r.b` compare. */
function equalColumns(conjuncts: Keys, scope: Scope, width: number): (readonly [number, number])[] {
  return conjuncts.flatMap((each) => {
    if (each.kind !== 'binary' || each.operator !== '=') return [];
    const [a = -1, b = -1] = [each.left, each.right].map((side) => {
      const field = fieldOf(side);
      return field ? scope.indexOf(field) : -1;
    });
    return a >= 0 && a < width && b >= width ? [[a, b - width] as const] : [];
  });
}

/** Picks the nearest row that satisfies an ASOF join's inequality, `left operator right`. */
function nearestOf({ operator, left, right }: ast.Binary, expressions: Expressions) {
  const [ownTime, otherTime] = [expressions.of(left), expressions.of(right)];
  const sign = operator.startsWith('>') ? 1 : -1;
  const timesByRows = new WeakMap<readonly Row[], readonly number[]>();
  return (rows: readonly Row[], paired: (row: Row) => Position): Row[] => {
    const msOf = (time: Value) => sign * (time as Time).ms;
    const times = timesByRows.get(rows) ?? rows.map((row) => msOf(otherTime(paired(row))));
    timesByRows.set(rows, times);
    const last = msOf(ownTime(paired([]))) - (operator.endsWith('=') ? 0 : 1);
    const nearest = times.reduce(
      (best, time) => (time <= last && time > best ? time : best),
      -Infinity,
    );
    return nearest === -Infinity ? [] : [rows[times.indexOf(nearest)]!];
  };
}
