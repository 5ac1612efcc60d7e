/**
 * Recognises a *pipeline*: a chain of filters, projections, computed columns and windows over one
 * scan, without sub-queries. passes.ts and newest-ranks.ts look for patterns of window functions in
 * such chains.
 */
import { anyWithin, expressionsOf, subqueryOf } from '../analyse/tree.ts';
import type { ColumnId, Expression, Relation, RelationOf, Scan } from '../analyse/typed.ts';
import { addDefinitions, resolved } from './kernel-input.ts';
import { keyTextOf } from './typed-keys.ts';

/** One relation of a pipeline. */
export type Step = RelationOf<'filter' | 'project' | 'extend' | 'window'>;

/** Steps over a scan, from the top down. */
export interface Pipeline {
  readonly steps: readonly Step[];
  readonly scan: Scan;
}

/** Returns undefined if the relation is no pipeline. */
export function pipelineOf(top: Relation): Pipeline | undefined {
  const steps: Step[] = [];
  let at = top;
  for (; isStep(at); at = at.input) steps.push(at);
  return at.kind === 'scan' ? { steps, scan: at } : undefined;
}

function isStep(relation: Relation): relation is Step {
  const { kind } = relation;
  if (kind !== 'filter' && kind !== 'project' && kind !== 'extend' && kind !== 'window') {
    return false;
  }
  const isSubquery = (each: Expression): boolean => subqueryOf(each) !== undefined;
  return !expressionsOf(relation).some((expression) => anyWithin(expression, isSubquery));
}

/**
 * Returns a function that follows aliases: given an expression, it returns the column that the
 * expression merely renames, or undefined if it computes something. A typed key, such as an integer
 * id, resolves to the dimension that stores its text (typed-keys.ts).
 */
export function columnResolver(steps: readonly Step[]) {
  const definitions = new Map<ColumnId, Expression>();
  for (const step of steps) {
    if (step.kind === 'extend' || step.kind === 'project') addDefinitions(step, definitions);
  }
  return (expression: Expression | undefined): ColumnId | undefined => {
    const source = expression && keyTextOf(resolved(expression, definitions));
    return source?.kind === 'column' ? source.column : undefined;
  };
}
