/**
 * The syntax tree: what a statement says, before anything checks whether it makes sense.
 *
 *   Statement ─► Query ─► QueryBody: Select | SetOperation | Values | TableQuery | Query
 *                              Select ─► SelectItem, Relation, Expression
 *
 *  * Every node is immutable and has a `kind` and a position `at`, where errors about it are
 *    reported, as in Trino. That is the operator's token for logical, binary, quantified and
 *    set-operation nodes; the predicate's first word (NOT, BETWEEN, IN, LIKE, IS) for between,
 *    in-list, like, is-null and their negation; or the first token.
 *  * What can be said in two ways has one node. Parentheses leave none, `!=` is `<>`, SOME is ANY,
 *    `a NOT LIKE b` is NOT (a LIKE b), `a IN (query)` is a = ANY (query), a comma in FROM is a
 *    cross join, FETCH FIRST is LIMIT.
 *  * Functions with a syntax of their own are plain calls: strpos(b, a) for POSITION(a IN b),
 *    ltrim(s, c) for TRIM(LEADING c FROM s), current_date() for CURRENT_DATE, from_hex('00') for
 *    X'00', and at_timezone(t, 'UTC') for t AT TIME ZONE 'UTC'.
 *  * AND and OR hold all their operands in one node (two or more), so long lists stay flat.
 *  * No branch is deeper than SQL_DEPTH_MAX, so walking it recursively is safe.
 *  * Names keep the case they were written in, without quotes. The case of function and type names
 *    does not matter, which the code that resolves them takes care of.
 *
 * An extension is syntax that Timestream's developer guide does not document.
 */

import type {
  CatalogStatement,
  Identifier,
  Limit,
  Literal,
  Node,
  Offset,
  Parameter,
  QualifiedName,
  StringLiteral,
  TypeSyntax,
} from './ast-leaves.ts';

export type * from './ast-leaves.ts';

// --- statements ---

export type Statement =
  QueryStatement | CatalogStatement | Unload | Change | Merge | Undo | Explain;

export interface QueryStatement extends Node<'query-statement'> {
  readonly query: Query;
}

export interface Unload extends Node<'unload'> {
  readonly query: Query;
  readonly target: StringLiteral;
  readonly options: readonly UnloadOption[];
}

export interface UnloadOption extends Node<'unload-option'> {
  readonly name: Identifier;
  readonly value: Expression;
}

/** Extensions that change rows: DELETE, UNDELETE, and UPDATE, which alone has assignments. */
export interface Change extends Node<'delete' | 'undelete' | 'update'> {
  readonly table: QualifiedName;
  readonly alias?: Identifier;
  readonly assignments: readonly Assignment[];
  readonly where: Expression;
  readonly isPermanent: boolean;
  /** Whether the statement ends with RETURNING mutation_id. */
  readonly returnsId: boolean;
}

/** An extension: MERGE INTO table USING source ON condition, and its WHEN clauses. */
export interface Merge extends Node<'merge'> {
  readonly table: QualifiedName;
  readonly alias?: Identifier;
  readonly source: Relation;
  readonly on: Expression;
  readonly clauses: readonly MergeClause[];
  readonly returnsId: boolean;
}

/** INSERT follows WHEN NOT MATCHED, and the others follow WHEN MATCHED. */
export type MergeClause = (MergeUpdate | Node<'merge-delete'> | MergeInsert) & {
  /** The condition after AND. */
  readonly condition: Expression | undefined;
};

interface MergeUpdate extends Node<'merge-update'> {
  readonly assignments: readonly Assignment[];
}

export interface MergeInsert extends Node<'merge-insert'> {
  readonly columns: readonly Identifier[] | undefined;
  readonly values: readonly Expression[];
}

/** Extensions that revert an earlier change: UNDELETE … MUTATION 'id', and UNDO IMPORT 'id'. */
export interface Undo extends Node<'undelete-mutation' | 'undo-import'> {
  readonly table: QualifiedName;
  readonly id: StringLiteral;
  readonly returnsId: boolean;
}

export interface Assignment extends Node<'assignment'> {
  readonly column: Identifier;
  readonly value: Expression;
}

/** An extension: EXPLAIN [ANALYZE] statement. */
export interface Explain extends Node<'explain'> {
  readonly analyze: boolean;
  readonly statement: Statement;
}

// --- queries ---

export interface Query extends Node<'query'> {
  readonly with: With | undefined;
  readonly body: QueryBody;
  readonly orderBy: readonly SortItem[];
  /** An extension. */
  readonly offset: Offset | undefined;
  readonly limit: Limit | undefined;
}

/** A Query inside a Query is a branch in parentheses that has its own ORDER BY, LIMIT or WITH. */
export type QueryBody = Select | SetOperation | Values | TableQuery | Query;

export interface With extends Node<'with'> {
  readonly recursive: boolean;
  readonly queries: readonly NamedQuery[];
}

export interface NamedQuery extends Node<'named-query'> {
  readonly name: Identifier;
  /** Empty when the columns keep the names that the query gives them. */
  readonly columns: readonly Identifier[];
  readonly query: Query;
}

export interface SortItem extends Node<'sort-item'> {
  readonly key: Expression;
  readonly direction: 'ascending' | 'descending';
  /** Undefined when the text does not say it. NULLs then come last, in both directions. */
  readonly nulls: 'first' | 'last' | undefined;
}

export interface Select extends Node<'select'> {
  readonly distinct: boolean;
  readonly items: readonly SelectItem[];
  readonly from: Relation | undefined;
  readonly where: Expression | undefined;
  readonly groupBy: GroupBy | undefined;
  readonly having: Expression | undefined;
  /** An extension: WINDOW name AS (…). */
  readonly windows: readonly NamedWindow[];
  /** An extension: the condition of QUALIFY. */
  readonly qualify: Expression | undefined;
}

export type SelectItem = SelectExpression | SelectAll | SelectFields;

export interface SelectExpression extends Node<'select-expression'> {
  readonly value: Expression;
  readonly alias: Identifier | undefined;
}

/** `*` or `name.*`, where the name is that of a table or, as an extension, of a row. */
export interface SelectAll extends Node<'select-all'> {
  readonly qualifier: QualifiedName | undefined;
  /** An extension: the names of `AS (a, b)`. The list is mostly empty. */
  readonly columns: readonly Identifier[];
}

/** An extension: `expression.*`, the fields of a row that an expression other than a name gives. */
export interface SelectFields extends Node<'select-fields'> {
  readonly row: Expression;
  readonly columns: readonly Identifier[];
}

export interface SetOperation extends Node<'set-operation'> {
  readonly operator: 'union' | 'intersect' | 'except';
  /** False for ALL. */
  readonly distinct: boolean;
  readonly left: QueryBody;
  readonly right: QueryBody;
}

/** Each row of several columns is a Row expression. Any other expression is a row of one column. */
export interface Values extends Node<'values'> {
  readonly rows: readonly Expression[];
}

/** TABLE name */
export interface TableQuery extends Node<'table-query'> {
  readonly name: QualifiedName;
}

export interface GroupBy extends Node<'group-by'> {
  readonly distinct: boolean;
  readonly elements: readonly GroupingElement[];
  readonly fill?: Fill;
}

/** An extension: FILL (method, …), with one method for all aggregates or one for each. */
export interface Fill extends Node<'fill'> {
  readonly methods: readonly FillMethod[];
  /** LOOKBACK: how far before the time range previous values are searched. */
  readonly lookback?: Expression;
}

export type FillMethod = Node<'fill-previous'> | Node<'fill-linear'> | FillValue;

/** A constant, which may be NULL. */
export interface FillValue extends Node<'fill-value'> {
  readonly value: Expression;
}

export type GroupingElement = GroupingKeys | GroupingSets;

/** ROLLUP, CUBE, or one grouping set: `x`, `(x, y)` or `()`. */
export interface GroupingKeys extends Node<'simple-grouping' | 'rollup' | 'cube'> {
  readonly keys: readonly Expression[];
}

export interface GroupingSets extends Node<'grouping-sets'> {
  readonly sets: readonly (readonly Expression[])[];
}

// --- relations ---

export type Relation =
  TableReference | Aliased | DerivedTable | Unnest | PromqlCall | Sample | Join;

export interface TableReference extends Node<'table'> {
  readonly name: QualifiedName;
}

export interface Aliased extends Node<'aliased'> {
  readonly relation: Relation;
  readonly alias: Identifier;
  readonly columns: readonly Identifier[];
}

/** A query in FROM, perhaps after LATERAL. */
export interface DerivedTable extends Node<'derived-table' | 'lateral'> {
  readonly query: Query;
}

export interface Unnest extends Node<'unnest'> {
  readonly arguments: readonly Expression[];
  readonly ordinality: boolean;
}

/** An extension: promql(table, argument, …), or without arguments series_counts(table). */
export interface PromqlCall extends Node<'promql'> {
  readonly table: QualifiedName;
  readonly arguments: readonly Expression[];
}

export interface Sample extends Node<'sample'> {
  readonly relation: Relation;
  readonly method: 'bernoulli' | 'system';
  readonly percentage: Expression;
}

export interface Join extends Node<'join'> {
  readonly type: 'inner' | 'left' | 'right' | 'full' | 'cross';
  readonly left: Relation;
  readonly right: Relation;
  /** Undefined for a cross join, and only there. */
  readonly criteria: JoinCriteria | undefined;
  /** An extension: ASOF before an inner or left join. */
  readonly asof?: true;
}

export type JoinCriteria = JoinOn | JoinUsing | JoinNatural;

export interface JoinOn extends Node<'on'> {
  readonly condition: Expression;
}

export interface JoinUsing extends Node<'using'> {
  readonly columns: readonly Identifier[];
}

export type JoinNatural = Node<'natural'>;

// --- expressions ---

export type Expression =
  | Literal
  | Identifier
  | Dereference
  | Subscript
  | Parameter
  | Logical
  | Not
  | Binary
  | Quantified
  | Between
  | InList
  | Like
  | IsNull
  | Unary
  | Call
  | Grouping
  | Cast
  | Extract
  | Case
  | Lazy
  | Lambda
  | Constructor
  | Subquery;

/** `base.field`: a column of a table or alias, or a field of a row. */
export interface Dereference extends Node<'dereference'> {
  readonly base: Expression;
  readonly field: Identifier;
}

export interface Subscript extends Node<'subscript'> {
  readonly base: Expression;
  readonly index: Expression;
}

export interface Logical extends Node<'logical'> {
  readonly operator: 'and' | 'or';
  /** Two or more operands; `at` is the token of the first operator. */
  readonly operands: readonly Expression[];
}

export interface Not extends Node<'not'> {
  readonly operand: Expression;
}

export type ComparisonOperator = '=' | '<>' | '<' | '<=' | '>' | '>=';

/** IS NOT DISTINCT FROM is the negation of IS DISTINCT FROM. */
export interface Binary extends Node<'binary'> {
  readonly operator: ComparisonOperator | 'is distinct from' | '||' | '+' | '-' | '*' | '/' | '%';
  readonly left: Expression;
  readonly right: Expression;
}

/** left operator ALL|ANY (query) */
export interface Quantified extends Node<'quantified'> {
  readonly operator: ComparisonOperator;
  readonly quantifier: 'all' | 'any';
  readonly left: Expression;
  readonly query: Query;
}

export interface Between extends Node<'between'> {
  readonly operand: Expression;
  readonly low: Expression;
  readonly high: Expression;
}

export interface InList extends Node<'in-list'> {
  readonly operand: Expression;
  /** One or more expressions, but no sub-query alone, in any number of parentheses. */
  readonly items: readonly Expression[];
}

export interface Like extends Node<'like'> {
  readonly operand: Expression;
  readonly pattern: Expression;
  readonly escape: Expression | undefined;
}

export interface IsNull extends Node<'is-null'> {
  readonly operand: Expression;
}

export interface Unary extends Node<'unary'> {
  readonly operator: '+' | '-';
  readonly operand: Expression;
}

/** A call of a scalar, aggregate or window function. */
export interface Call extends Node<'call'> {
  readonly name: QualifiedName;
  readonly arguments: readonly Expression[];
  /** Whether the call is `f(*)`, which has no arguments. */
  readonly star: boolean;
  readonly distinct: boolean;
  readonly orderBy: readonly SortItem[];
  readonly filter: Expression | undefined;
  readonly nulls: 'ignore' | 'respect' | undefined;
  readonly over: Window | WindowReference | undefined;
}

/** GROUPING(column, …) */
export interface Grouping extends Node<'grouping'> {
  readonly columns: readonly Expression[];
}

/** CAST or, when safe, TRY_CAST. */
export interface Cast extends Node<'cast'> {
  readonly operand: Expression;
  readonly type: TypeSyntax;
  readonly safe: boolean;
}

export interface Extract extends Node<'extract'> {
  /** The field in upper case, such as YEAR or DAY_OF_WEEK, which is not yet checked. */
  readonly field: string;
  readonly source: Expression;
}

export interface Case extends Node<'case'> {
  /** Undefined for the form without an operand, whose WHENs are conditions. */
  readonly operand: Expression | undefined;
  readonly branches: readonly CaseBranch[];
  readonly otherwise: Expression | undefined;
}

export interface CaseBranch extends Node<'when'> {
  readonly when: Expression;
  readonly result: Expression;
}

/** A form that looks like a call, but evaluates its operands only when it needs them. */
export interface Lazy extends Node<'lazy'> {
  readonly form: 'if' | 'coalesce' | 'nullif' | 'try';
  /** As many as the form takes, which is one at least. */
  readonly operands: readonly Expression[];
}

export interface Lambda extends Node<'lambda'> {
  readonly parameters: readonly Identifier[];
  readonly body: Expression;
}

/** A row, `(a, b)` or `ROW(a, …)`, or `ARRAY[a, …]`. */
export interface Constructor extends Node<'row' | 'array'> {
  readonly items: readonly Expression[];
}

/** EXISTS (query), or a scalar sub-query. */
export interface Subquery extends Node<'subquery' | 'exists'> {
  readonly query: Query;
}

// --- windows ---

export interface Window extends Node<'window'> {
  /** An extension: the named window that this one builds on. */
  readonly base: Identifier | undefined;
  readonly partitionBy: readonly Expression[];
  readonly orderBy: readonly SortItem[];
  readonly frame: WindowFrame | undefined;
}

/** OVER name */
export interface WindowReference extends Node<'window-reference'> {
  readonly name: Identifier;
}

export interface NamedWindow extends Node<'named-window'> {
  readonly name: Identifier;
  readonly window: Window;
}

export interface WindowFrame extends Node<'window-frame'> {
  readonly unit: 'rows' | 'range' | 'groups';
  readonly start: FrameBound;
  /** Undefined when the text only has the start. The end is then the current row. */
  readonly end: FrameBound | undefined;
}

export type FrameBound =
  Node<'unbounded-preceding'> | Node<'current-row'> | Node<'unbounded-following'> | FrameOffset;

export interface FrameOffset extends Node<'preceding' | 'following'> {
  readonly offset: Expression;
}
