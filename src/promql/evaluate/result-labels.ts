/** Finds the names of the labels that a result can have, without evaluating it. */
import { NAME_LABEL, OTHER_LABELS, TABLE_LABEL } from '../../base/rows/metric-names.ts';
import { SET_OPERATORS } from '../functions/operators.ts';
import { NAME_KEEPING_FUNCTIONS } from '../functions/range-functions.ts';
import { entriesOf } from '../labels.ts';
import type { Matcher } from '../matchers.ts';
import {
  type Aggregation,
  type Binary,
  type Call,
  type Expression,
  type Grouping,
  operandsOf,
  stringOf,
} from '../parse/ast.ts';
import { isFilter } from './binary-operators.ts';
import { absentLabels } from './calls.ts';

type Names = readonly string[];

/** The names may repeat. OTHER_LABELS stands for any labels that are not dimensions. */
export function resultLabels(
  node: Expression,
  ofSelector: (matchers: readonly Matcher[]) => Names,
): Names {
  if (node.type === 'scalar' || node.type === 'string') return [];
  const operands = operandsOf(node).map((operand) => resultLabels(operand, ofSelector));
  const names = [...new Set(operands.flat())];
  switch (node.kind) {
    case 'selector':
      // A matcher's label is a column before any series has it.
      return [
        ...ofSelector(node.matchers),
        ...node.matchers.flatMap(({ name }) => (name === TABLE_LABEL ? [] : name)),
      ];
    case 'call':
      return ofCall(node, names);
    case 'aggregation':
      return ofAggregation(node, names);
    case 'binary':
      return without(ofBinary(node, operands), isFilter(node) ? [] : [NAME_LABEL]);
    default:
      return node.kind === 'negation' ? without(names, [NAME_LABEL]) : names;
  }
}

function without(names: Names, removed: Names): Names {
  return names.filter((name) => name === OTHER_LABELS || !removed.includes(name));
}

function grouped(names: Names, grouping: Grouping): Names {
  return grouping.isListed ? grouping.names : without(names, grouping.names);
}

function ofCall({ name, args }: Call, names: Names): Names {
  if (name.startsWith('absent')) return entriesOf(absentLabels(args[0]!)).map(([label]) => label);
  if (name.startsWith('label_')) return [...names, stringOf(args[1])];
  if (name.startsWith('sort') || NAME_KEEPING_FUNCTIONS.includes(name)) return names;
  return without(names, name.startsWith('histogram_') ? [NAME_LABEL, 'le'] : [NAME_LABEL]);
}

function ofAggregation({ name, grouping, parameter }: Aggregation, names: Names): Names {
  if (name === 'topk' || name === 'bottomk') return names;
  const kept = grouped(without(names, [NAME_LABEL]), grouping);
  return name === 'count_values' ? [...kept, stringOf(parameter)] : kept;
}

function ofBinary(node: Binary, [left = [], right = []]: readonly Names[]): Names {
  const { operator, many } = node;
  const hasScalar = node.left.type === 'scalar' || node.right.type === 'scalar';
  if (hasScalar || operator === 'or') return [...left, ...right];
  if (SET_OPERATORS.includes(operator)) return left;
  if (many === undefined) return grouped(left, node.matching);
  return [...(many.side === 'left' ? left : right), ...many.copied];
}
