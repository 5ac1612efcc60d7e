/**
 * The nodes of the syntax tree that contain neither expressions nor queries: names, literals,
 * types, row counts, and statements about the catalog.
 *
 * All other nodes are in ast.ts, which exports these as well and says what holds for all of them.
 */

/** Lines and columns are counted from 1, columns in code points. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

export interface Node<Kind extends string> {
  readonly kind: Kind;
  readonly at: Position;
}

/** A name. As an expression it is a column, a parameter of a lambda, or a row to dereference. */
export interface Identifier extends Node<'identifier'> {
  readonly name: string;
}

/** One or more names, joined by dots. */
export interface QualifiedName extends Node<'qualified-name'> {
  readonly parts: readonly Identifier[];
}

// --- literals and parameters ---

export type Literal =
  | NullLiteral
  | BooleanLiteral
  | NumberLiteral
  | StringLiteral
  | TypedLiteral
  | IntervalLiteral
  | ShortIntervalLiteral;

export type NullLiteral = Node<'null-literal'>;

export interface BooleanLiteral extends Node<'boolean-literal'> {
  readonly value: boolean;
}

/**
 * A double as it is written: `12.5`, `.5`, `12.`, `1e3`; or the digits of an integer within 64
 * bits. Only the smallest bigint, `-9223372036854775808`, carries a sign, because its magnitude
 * alone is no bigint. Every other negative number is a Unary.
 */
export interface NumberLiteral extends Node<'integer-literal' | 'double-literal'> {
  readonly text: string;
}

export interface StringLiteral extends Node<'string-literal'> {
  readonly value: string;
}

/** DATE '…', TIMESTAMP '…', BIGINT '…': a named type and a text that is not yet checked. */
export interface TypedLiteral extends Node<'typed-literal'> {
  readonly type: NamedType;
  readonly text: string;
}

export type IntervalField = 'year' | 'month' | 'week' | 'day' | 'hour' | 'minute' | 'second';

/** INTERVAL [sign] 'text' FROM-FIELD [TO to-field], with a text that is not yet checked. */
export interface IntervalLiteral extends Node<'interval-literal'> {
  readonly negative: boolean;
  readonly text: string;
  readonly from: IntervalField;
  readonly to: IntervalField | undefined;
}

export type ShortIntervalUnit =
  | 'nanosecond'
  | 'microsecond'
  | 'millisecond'
  | 'second'
  | 'minute'
  | 'hour'
  | 'day'
  | 'month'
  | 'year';

/** `15m` or `72.5h`: digits, possibly with a fraction, and the full name of the unit. */
export interface ShortIntervalLiteral extends Node<'short-interval-literal'> {
  readonly text: string;
  readonly unit: ShortIntervalUnit;
}

/** The name of a parameter such as `@name`, without the `@`. */
export interface Parameter extends Node<'parameter'> {
  readonly name: string;
}

// --- types ---

/**
 * The type as it is written. The analyser decides whether it exists and how many arguments it
 * takes. Several spellings of a type give the same node: INT is `integer`, DOUBLE PRECISION is
 * `double`, ARRAY<T> and T ARRAY are `array(T)`, TIMESTAMP WITHOUT TIME ZONE is `timestamp`.
 */
export type TypeSyntax = NamedType | RowType;

export interface NamedType extends Node<'named-type'> {
  /** The name in lower case, such as `bigint`, `varchar` or `timestamp with time zone`. */
  readonly name: string;
  /** The arguments of a type such as `varchar(10)`, `decimal(9, 2)` or `map(varchar, double)`. */
  readonly arguments: readonly (number | TypeSyntax)[];
}

export interface RowType extends Node<'row-type'> {
  readonly fields: readonly RowTypeField[];
}

export interface RowTypeField extends Node<'row-type-field'> {
  readonly name: Identifier | undefined;
  readonly type: TypeSyntax;
}

// --- numbers of rows ---

export interface Limit extends Node<'limit'> {
  /** Undefined for LIMIT ALL. */
  readonly rows: bigint | undefined;
  /** Whether rows that tie with the last one under ORDER BY are included. */
  readonly withTies?: true;
}

export interface Offset extends Node<'offset'> {
  readonly rows: bigint;
}

// --- statements about the catalog ---

export type CatalogStatement =
  ShowNames | ShowColumns | ShowTable | ShowObjects | ShowServerState | TableStatement;

export interface LikePattern extends Node<'like-pattern'> {
  readonly pattern: StringLiteral;
  readonly escape: StringLiteral | undefined;
}

/** Timestream does not document SHOW FUNCTIONS. */
interface ShowNames extends Node<'show-databases' | 'show-tables' | 'show-functions'> {
  /** The tables of one database, if it is present. */
  readonly database: Identifier | undefined;
  readonly like: LikePattern | undefined;
}

/** The columns of all tables of a database. Timestream has no such statement. */
interface ShowColumns extends Node<'show-columns'> {
  readonly database: Identifier;
}

/**
 * Describes one table. Timestream has no SHOW TILES, SHOW MUTATIONS or SHOW CREATE TABLE. The last
 * returns the statement that would create the table in Trino.
 */
interface ShowTable
  extends Node<
    'describe' | 'show-measures' | 'show-tiles' | 'show-mutations' | 'show-create-table'
  > {
  readonly table: QualifiedName;
  /** Only measures can be chosen by their names. */
  readonly like: LikePattern | undefined;
}

/** Lists the objects of a table. Timestream has no such statement. */
interface ShowObjects extends Node<'show-objects'> {
  readonly table: QualifiedName;
  readonly where: KeyCondition | undefined;
}

/** Chooses one value of a dimension, or one measure name. */
interface KeyCondition extends Node<'key-condition'> {
  readonly column: Identifier;
  readonly value: StringLiteral;
}

/**
 * Lists state outside the catalog: running queries, cluster members and restore points. Timestream
 * has no such statements.
 */
type ShowServerState = Node<'show-queries' | 'show-members' | 'show-backups'>;

/** Statements that change a table's catalog entry. Timestream has none of them. */
export type TableStatement =
  CommentOn | RenameTable | RenameColumn | DropColumn | DropMeasure | UndeleteTable;

interface UndeleteTable extends Node<'undelete-table'> {
  readonly table: QualifiedName;
}

interface CommentOn extends Node<'comment-on'> {
  readonly table: QualifiedName;
  /** Undefined for a comment on the table itself. */
  readonly column: Identifier | undefined;
  /** Undefined for NULL, which removes a comment. */
  readonly comment: StringLiteral | undefined;
}

interface RenameTable extends Node<'rename-table'> {
  readonly table: QualifiedName;
  /** Without a database the table stays in its own. */
  readonly to: QualifiedName;
}

interface DropColumn extends Node<'drop-column'> {
  readonly table: QualifiedName;
  readonly column: Identifier;
}

interface DropMeasure extends Node<'drop-measure'> {
  readonly table: QualifiedName;
  readonly measure: Identifier;
}

interface RenameColumn extends Node<'rename-column'> {
  readonly table: QualifiedName;
  readonly column: Identifier;
  readonly to: Identifier;
}
