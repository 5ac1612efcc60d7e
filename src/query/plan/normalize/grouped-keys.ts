/**
 * A step of normalize.ts that lets a grouping by a *typed key*, such as `device_id bigint`, use the
 * optimisations for dimensions. A table stores such a key as text in a dimension, and the plan
 * casts that text above the scan. Equal values have the same text, so the rows can be grouped by
 * the text, and each group is cast only once:
 *
 *     aggregate [id]  max(x)                    extend id := CAST(text AS bigint)
 *       extend id := CAST(text AS bigint)  ──►    aggregate [text]  max(x)
 *         scan [text, x]                            scan [text, x]
 *
 * count() and approx_distinct() of such a key are likewise rewritten to count its texts.
 */
import { inputsOf, mapInputs } from '../../analyse/tree.ts';
import type {
  AggregateCall,
  Column,
  ColumnId,
  Expression,
  Relation,
  RelationOf,
} from '../../analyse/typed.ts';
import { groupingOf } from '../kernel-rule.ts';
import { columnOf, extended, type NewColumn } from '../new-expressions.ts';
import { keyTextOf } from '../typed-keys.ts';
import { withRenamedColumns } from './renamed-columns.ts';

/** For each typed key among the columns of a relation: its text, and the cast of that text. */
type Texts = ReadonlyMap<ColumnId, { readonly text: Column; readonly cast: Expression }>;

const NO_TEXTS: Texts = new Map();

/** Rewrites all such groupings, from the scans up. Returns the same relation if there is none. */
export function withGroupedTexts(root: Relation, newColumn: NewColumn): Relation {
  const known = new Map<Relation, Texts>();
  const textsOf = (relation: Relation): Texts => known.get(relation) ?? NO_TEXTS;
  let hasChanged = false;
  const rewrite = (whole: Relation): Relation => {
    const relation = mapInputs(whole, rewrite);
    const grouping = groupingOf(relation);
    const grouped = grouping && byTexts(grouping, textsOf(grouping.input), newColumn);
    hasChanged ||= grouped !== undefined;
    const [result, texts] = withTexts(grouped ?? relation, textsOf);
    known.set(result, texts);
    return result;
  };
  const rewritten = rewrite(root);
  return hasChanged ? rewritten : root;
}

/**
 * Returns the relation and the texts of the typed keys among its columns. A projection is extended
 * to pass those texts on, so that a grouping above can use them.
 */
function withTexts(relation: Relation, textsOf: (input: Relation) => Texts): [Relation, Texts] {
  switch (relation.kind) {
    case 'extend': {
      const texts = new Map(textsOf(relation.input));
      for (const { column, expression: cast } of relation.additions) {
        const text = keyTextOf(cast);
        if (text.kind !== 'column') continue;
        const own =
          text === cast
            ? texts.get(text.column)
            : { text: { id: text.column, type: text.type }, cast };
        if (own) texts.set(column.id, own);
      }
      return [relation, texts];
    }
    case 'project': {
      const texts = [...textsOf(relation.input)].filter(([id]) =>
        relation.columns.some((column) => column.id === id),
      );
      if (texts.length === 0) return [relation, NO_TEXTS];
      const all = [...relation.columns, ...texts.map(([, { text }]) => text)];
      return [{ ...relation, columns: distinct(all) }, new Map(texts)];
    }
    case 'filter':
    case 'window':
    case 'sort':
    case 'join':
      return [relation, new Map(inputsOf(relation).flatMap((input) => [...textsOf(input)]))];
    default:
      return [relation, NO_TEXTS];
  }
}

/**
 * Rewrites one grouping. Returns undefined if it neither groups by a typed key nor counts one, or
 * if it uses grouping sets.
 */
function byTexts(
  grouping: RelationOf<'aggregate'>,
  texts: Texts,
  newColumn: NewColumn,
): Relation | undefined {
  const { keys, sets, groupings } = grouping;
  if (texts.size === 0 || sets.length > 1 || groupings.length > 0) return undefined;
  const aggregates = grouping.aggregates.map((call) => countingTexts(call, texts));
  const typed = keys.filter(({ id }) => texts.has(id));
  if (typed.length === 0 && aggregates.every((call, at) => call === grouping.aggregates[at]))
    return undefined;
  const grouped = distinct(keys.map((key) => texts.get(key.id)?.text ?? key));
  const byText = { ...grouping, keys: grouped, sets: [grouped.map(({ id }) => id)], aggregates };
  // The casts above the grouping take over the ids of the keys. Ids must be unique, so the original
  // casts below it get new ones.
  const ids = new Map(typed.map(({ id, type }) => [id, newColumn(type).id]));
  const casts = typed.map((column) => ({ column, expression: texts.get(column.id)!.cast }));
  return extended(withRenamedColumns(byText, ids), casts);
}

function countingTexts(call: AggregateCall, texts: Texts): AggregateCall {
  const [counted] = call.arguments;
  const isCount = call.overload.name === 'count' || call.overload.name === 'approx_distinct';
  const text = isCount && counted?.kind === 'column' ? texts.get(counted.column)?.text : undefined;
  return text ? { ...call, arguments: call.arguments.with(0, columnOf(text)) } : call;
}

function distinct(columns: readonly Column[]): readonly Column[] {
  return [...new Map(columns.map((column) => [column.id, column])).values()];
}
