/** Finds chains of filters, computed columns and windows over a scan, also through CTEs. */
import { anyWithin, expressionsOf, mapInputs, subqueryOf, walk } from '../analyse/tree.ts';
import type {
  ColumnId,
  Cte,
  CteId,
  Expression,
  Relation,
  RelationOf,
  Scan,
} from '../analyse/typed.ts';
import { addDefinitions, resolved } from './kernel-input.ts';

/** A relation that computes the rows of each partition from those of the same partition. */
export type Step = RelationOf<'filter' | 'project' | 'extend' | 'window'>;

/** Steps over a scan, from the top down. */
export interface Pipeline {
  readonly steps: readonly Step[];
  readonly scan: Scan;
}

export function ctesUsedOnce(root: Relation): ReadonlyMap<CteId, Cte> {
  const ctes: Cte[] = [];
  const uses = new Map<CteId, number>();
  walk(root, {
    relation: (each) => {
      if (each.kind === 'with') ctes.push(...each.ctes);
      if (each.kind === 'cte-scan') uses.set(each.cte, (uses.get(each.cte) ?? 0) + 1);
    },
  });
  const once = ctes.filter(({ cte, correlated }) => !correlated && uses.get(cte) === 1);
  return new Map(once.map((each) => [each.cte, each]));
}

/** Returns undefined if the relation is no pipeline. The given CTEs are inlined. */
export function pipelineOf(top: Relation, ctes: ReadonlyMap<CteId, Cte>): Pipeline | undefined {
  const steps: Step[] = [];
  let at: Relation | undefined = top;
  while (at !== undefined && at.kind !== 'scan') {
    if (at.kind === 'cte-scan') at = inlined(at, ctes.get(at.cte));
    else if (isStep(at)) {
      steps.push(at);
      at = at.input;
    } else return undefined;
  }
  return at && { steps, scan: at };
}

function isStep(relation: Relation): relation is Step {
  const { kind } = relation;
  if (kind !== 'filter' && kind !== 'project' && kind !== 'extend' && kind !== 'window') {
    return false;
  }
  const isSubquery = (each: Expression): boolean => subqueryOf(each) !== undefined;
  return !expressionsOf(relation).some((expression) => anyWithin(expression, isSubquery));
}

export function inlined(
  { columns }: RelationOf<'cte-scan'>,
  cte: Cte | undefined,
): Relation | undefined {
  if (cte === undefined) return undefined;
  const additions = columns.map(({ column, source }) => {
    return { column, expression: { kind: 'column', column: source, type: column.type } as const };
  });
  return {
    kind: 'project',
    columns: columns.map(({ column }) => column),
    input: { kind: 'extend', additions, input: cte.relation },
  };
}

/** Puts each CTE that has a single use in the place of that use. */
export function withInlinedCtes(root: Relation): Relation {
  const ctes = new Map([...ctesUsedOnce(root)].filter(([, each]) => !each.isMaterialized));
  const inline = (relation: Relation): Relation => {
    if (relation.kind === 'cte-scan')
      return mapInputs(inlined(relation, ctes.get(relation.cte)) ?? relation, inline);
    if (relation.kind !== 'with') return mapInputs(relation, inline);
    const kept = relation.ctes.filter(({ cte }) => !ctes.has(cte));
    return kept.length > 0
      ? mapInputs({ ...relation, ctes: kept }, inline)
      : inline(relation.input);
  };
  return ctes.size > 0 ? inline(root) : root;
}

/** Returns a function that finds the column for which an expression is another name. */
export function columnResolver(steps: readonly Step[]) {
  const definitions = new Map<ColumnId, Expression>();
  for (const step of steps) {
    if (step.kind === 'extend' || step.kind === 'project') addDefinitions(step, definitions);
  }
  return (expression: Expression | undefined): ColumnId | undefined => {
    const source = expression && resolved(expression, definitions);
    return source?.kind === 'column' ? source.column : undefined;
  };
}
