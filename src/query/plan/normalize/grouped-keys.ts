/**
 * Lets a grouping by a typed key, such as `device_id bigint`, use the fast paths of dimensions. A
 * table stores such a key as the text of a dimension, and its scan casts that text. Equal values
 * have the same text, so the rows can be grouped by the text, and each group is cast only once:
 *
 *     aggregate [id]  max(x)                    extend id := CAST(text AS bigint)
 *       extend id := CAST(text AS bigint)  ──►    aggregate [text]  max(x)
 *         scan [text, x]                            scan [text, x]
 *
 * A count of such a key, or of its distinct values, counts the texts likewise.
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

/** Returns the relation, made to pass on the texts of its keys, and these texts. */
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

/** Returns undefined if the grouping has no typed key, and counts none. */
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
  // The keys keep their ids above the grouping, so the rows below it need others.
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
