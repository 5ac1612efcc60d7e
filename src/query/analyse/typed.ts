/**
 * The typed tree: what a query means, with every name resolved and every expression typed.
 *
 * Columns are numbers that are unique in the whole statement, so that neither qualifiers nor names
 * from the user are left. The lowering prints column 17 as `c17`, also inside a correlated
 * sub-query. The columns of a relation are:
 *
 *     scan, values, cte-scan, unnest, set    their own, new ones
 *     filter, sort, distinct, with           those of their input
 *     extend, window                         those of their input and further ones
 *     project, aggregate                     only those listed, under their numbers
 *     join                                   those of both sides
 *
 * A SELECT is a pipe of these, in this order:
 *
 *     from → filter (WHERE) → extend (grouping keys) → aggregate → (FILL) → filter (HAVING)
 *          → extend/window → extend (select list) → distinct → sort → project
 *
 * Coercions are explicit (`cast` with mode `coerce`), so that later stages need not know them.
 * Literals hold JS values in physical form (types.ts): bigint for bigint, timestamp, time and
 * day-second intervals; number for integer, double, date and year-month.
 *
 * This file only has types; tree.ts walks trees, and structural-key.ts compares them.
 */
import type { Position } from '../parse/ast.ts';
import type { Operator } from './functions/operators.ts';
import type { FunctionOverload } from './functions/overload.ts';
import type { ColumnRef, TableRef } from './schema-lookup.ts';
import type { SqlType } from './types.ts';

export type ColumnId = number;
/** The number of a lambda's parameter. Arguments are numbered like columns, but separately. */
export type ArgumentId = number;

export interface Column {
  readonly id: ColumnId;
  readonly type: SqlType;
}

export type LiteralValue = null | boolean | number | bigint | string;

export type Comparison = '=' | '<>' | '<' | '<=' | '>' | '>=';

export interface LambdaParameter {
  readonly argument: ArgumentId;
  readonly type: SqlType;
}

export interface CaseBranch {
  readonly when: Expression;
  readonly result: Expression;
}

export type Expression = {
  readonly type: SqlType;
} & (
  | {
      readonly kind: 'literal';
      readonly value: LiteralValue;
      /** The position of its text, if the statement contains it as a constant. */
      readonly at: Position | undefined;
      /** The digits of an exact number, without its sign, if this double lacks some of them. */
      readonly roundedFrom?: string;
    }
  | { readonly kind: 'column'; readonly column: ColumnId }
  | { readonly kind: 'argument'; readonly argument: ArgumentId }
  /** A named parameter without a value, which only PrepareQuery accepts. */
  | { readonly kind: 'parameter'; readonly name: string }
  /** A call of a scalar function. The arguments already have the types that it takes. */
  | {
      readonly kind: 'call';
      readonly overload: FunctionOverload;
      readonly arguments: readonly Expression[];
    }
  /**
   * `coerce` is an implicit cast, which fails only for text that is no time; `try` gives NULL on
   * failure.
   */
  | {
      readonly kind: 'cast';
      readonly mode: 'coerce' | 'cast' | 'try';
      /** Present if the value is a dimension that holds the canonical text of the result. */
      readonly isKey?: true;
      readonly value: Expression;
    }
  /** An operator of functions/operators.ts. The operands already have the types that it takes. */
  | {
      readonly kind: 'operation';
      readonly operator: Operator;
      readonly overload: FunctionOverload;
      readonly operands: readonly Expression[];
    }
  /**
   * The operands are never doubles, which need two comparisons because of NaN. The same holds for
   * `in-list`.
   */
  | {
      readonly kind: 'between';
      readonly value: Expression;
      readonly low: Expression;
      readonly high: Expression;
    }
  | { readonly kind: 'and' | 'or'; readonly operands: readonly Expression[] }
  | { readonly kind: 'not'; readonly value: Expression }
  | { readonly kind: 'is-null'; readonly value: Expression }
  | {
      readonly kind: 'in-list';
      readonly value: Expression;
      readonly options: readonly Expression[];
    }
  | {
      readonly kind: 'case';
      readonly branches: readonly CaseBranch[];
      readonly otherwise: Expression;
    }
  | { readonly kind: 'coalesce'; readonly values: readonly Expression[] }
  /** NULL if `equal` is true, and the value otherwise. */
  | { readonly kind: 'null-if'; readonly value: Expression; readonly equal: Expression }
  | { readonly kind: 'try'; readonly value: Expression }
  | { readonly kind: 'row'; readonly values: readonly Expression[] }
  | { readonly kind: 'array'; readonly elements: readonly Expression[] }
  | { readonly kind: 'field'; readonly value: Expression; readonly index: number }
  | {
      readonly kind: 'lambda';
      readonly parameters: readonly LambdaParameter[];
      readonly body: Expression;
    }
  | { readonly kind: 'scalar-subquery'; readonly query: Subquery }
  | { readonly kind: 'exists'; readonly query: Subquery }
  /** NOT IN is `all` with `<>`, and IN is `any` with `=`. */
  | {
      readonly kind: 'quantified';
      readonly operator: Comparison;
      readonly quantifier: 'all' | 'any';
      readonly value: Expression;
      readonly query: Subquery;
      readonly isCorrelated: boolean;
    }
);

export type ExpressionOf<Kind extends Expression['kind']> = Extract<Expression, { kind: Kind }>;

/** A query inside an expression. If a quantified comparison compares rows, the column is a row. */
export interface Subquery {
  readonly relation: Relation;
  readonly column: Column;
}

export interface ComputedColumn {
  readonly column: Column;
  readonly expression: Expression;
}

export interface SortKey {
  readonly expression: Expression;
  readonly descending: boolean;
  readonly nullsFirst: boolean;
}

export interface AggregateCall {
  readonly column: Column;
  readonly overload: FunctionOverload;
  readonly arguments: readonly Expression[];
  readonly distinct: boolean;
  readonly filter?: Expression;
  readonly orderBy: readonly SortKey[];
}

/**
 * A call of grouping(…): a bit mask of the columns that are not in the row's grouping set, with the
 * first operand as the highest bit.
 */
export interface GroupingCall {
  readonly column: Column;
  readonly operands: readonly ColumnId[];
}

export type FrameBound =
  | { readonly kind: 'unbounded-preceding' | 'current-row' | 'unbounded-following' }
  | { readonly kind: 'preceding' | 'following'; readonly offset: Expression };

export interface Frame {
  readonly unit: 'rows' | 'range' | 'groups';
  readonly start: FrameBound;
  readonly end: FrameBound;
}

/** A call of an aggregate or a window function for each row. */
export interface WindowCall extends AggregateCall {
  readonly ignoreNulls: boolean;
  readonly partitionBy: readonly Expression[];
  readonly frame?: Frame;
}

export interface ScanColumn {
  readonly column: Column;
  readonly source: ColumnRef;
}

export interface UnnestedArray {
  readonly array: Expression;
  /**
   * One column for an array of scalars, one for each field of an array of rows, and `time` and
   * `value` for a series.
   */
  readonly columns: readonly Column[];
  /** Whether the elements are rows whose fields become columns. */
  readonly expandsRows: boolean;
}

export type ScanId = number;
export type CteId = number;

export interface Scan {
  readonly kind: 'scan';
  readonly scan: ScanId;
  readonly table: TableRef;
  readonly columns: readonly ScanColumn[];
}

export interface Cte {
  readonly cte: CteId;
  readonly relation: Relation;
  readonly columns: readonly Column[];
  /** Whether it uses columns of an enclosing query, itself or by another named query. */
  readonly correlated: boolean;
  /** Set if all uses must see the rows of one evaluation. */
  readonly isMaterialized?: true;
}

export type JoinType = 'inner' | 'left' | 'right' | 'full';
export type SetOperator = 'union' | 'intersect' | 'except';

export type Relation =
  | Scan
  | { readonly kind: 'single-row' }
  /** The result of a PromQL expression, which a query worker computes before SQL runs. */
  | {
      readonly kind: 'promql';
      readonly scan: ScanId;
      readonly table: TableRef;
      /** Undefined for series_counts(). */
      readonly text: string | undefined;
      /** Constants: none, a time, or a start, an end and a step. */
      readonly times: readonly Expression[];
      readonly labels: readonly string[];
      /** The time, the value, and then the labels. */
      readonly columns: readonly Column[];
    }
  | {
      readonly kind: 'values';
      readonly columns: readonly Column[];
      readonly rows: readonly (readonly Expression[])[];
    }
  | {
      readonly kind: 'cte-scan';
      readonly cte: CteId;
      readonly columns: readonly { readonly column: Column; readonly source: ColumnId }[];
    }
  | { readonly kind: 'with'; readonly ctes: readonly Cte[]; readonly input: Relation }
  | { readonly kind: 'filter'; readonly input: Relation; readonly condition: Expression }
  | { readonly kind: 'project'; readonly input: Relation; readonly columns: readonly Column[] }
  | {
      readonly kind: 'extend';
      readonly input: Relation;
      readonly additions: readonly ComputedColumn[];
    }
  | {
      readonly kind: 'aggregate';
      readonly input: Relation;
      readonly keys: readonly Column[];
      /** The keys of each grouping set. One set of all keys is a plain GROUP BY. */
      readonly sets: readonly (readonly ColumnId[])[];
      readonly aggregates: readonly AggregateCall[];
      readonly groupings: readonly GroupingCall[];
    }
  | { readonly kind: 'window'; readonly input: Relation; readonly calls: readonly WindowCall[] }
  | {
      readonly kind: 'join';
      readonly type: JoinType;
      readonly left: Relation;
      readonly right: Relation;
      /** Absent for a cross join. */
      readonly condition?: Expression;
      /** Whether the right side refers to columns of the left side. */
      readonly lateral: boolean;
      /**
       * Present if each left row is joined only with the nearest right row that satisfies the
       * condition. The condition then consists of equalities followed by one inequality, each of
       * which compares a column of the left side with one of the right side, in this order.
       */
      readonly asof?: true;
    }
  | {
      readonly kind: 'unnest';
      readonly arrays: readonly UnnestedArray[];
      readonly ordinality?: Column;
    }
  | {
      readonly kind: 'set';
      readonly operator: SetOperator;
      readonly all: boolean;
      readonly columns: readonly Column[];
      readonly left: Relation;
      readonly leftColumns: readonly ColumnId[];
      readonly right: Relation;
      readonly rightColumns: readonly ColumnId[];
    }
  | { readonly kind: 'distinct'; readonly input: Relation; readonly columns: readonly Column[] }
  | {
      readonly kind: 'sort';
      readonly input: Relation;
      /** Without keys the relation only limits the number of rows. */
      readonly keys: readonly SortKey[];
      readonly limit?: bigint;
      readonly offset?: bigint;
    };

export type RelationOf<Kind extends Relation['kind']> = Extract<Relation, { kind: Kind }>;
