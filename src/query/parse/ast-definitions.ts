/**
 * The nodes of statements that define databases and tables, and of INSERT. Timestream has none of
 * them. They cannot follow EXPLAIN, so they are not part of `Statement`.
 */
import type {
  Assignment,
  Expression,
  Identifier,
  Node,
  QualifiedName,
  Query,
  Statement,
  StringLiteral,
  TypeSyntax,
} from './ast.ts';

/** Everything that a client can send. */
export type AnyStatement =
  Statement | Definition | Insert | CreateView | DropView | SetDataType | RuleStatement;

export type Definition =
  DatabaseStatement | CreateTable | CreateTableAs | DropTable | SetProperties | AddColumn;

/** SCHEMA and DATABASE are synonyms. */
export interface DatabaseStatement
  extends Node<'create-database' | 'alter-database' | 'drop-database' | 'show-create-database'> {
  readonly database: QualifiedName;
  /** Whether the statement has IF EXISTS or IF NOT EXISTS. */
  readonly isConditional: boolean;
  readonly properties?: readonly Property[];
}

interface NewTable {
  readonly table: QualifiedName;
  readonly isConditional: boolean;
  readonly comment: StringLiteral | undefined;
  readonly properties: readonly Property[];
}

export interface CreateTable extends Node<'create-table'>, NewTable {
  readonly columns: readonly ColumnDefinition[];
  readonly primaryKey?: readonly Identifier[];
}

export interface CreateTableAs extends Node<'create-table-as'>, NewTable {
  /** Names that replace those of the query's columns. */
  readonly columns: readonly Identifier[] | undefined;
  readonly query: Query;
  /** False for WITH NO DATA. */
  readonly hasData: boolean;
  readonly returnsId: boolean;
}

export interface ColumnDefinition extends Node<'column-definition'> {
  readonly name: Identifier;
  readonly type: TypeSyntax;
  readonly isNotNull: boolean;
  readonly comment: StringLiteral | undefined;
  readonly properties: readonly Property[];
}

/** An entry of WITH (…) or SET PROPERTIES. */
export interface Property extends Node<'property'> {
  readonly name: Identifier;
  /** Undefined for DEFAULT. */
  readonly value: Expression | undefined;
}

interface DropTable extends Node<'drop-table'> {
  readonly table: QualifiedName;
  readonly isConditional: boolean;
}

interface SetProperties extends Node<'set-properties'> {
  readonly table: QualifiedName;
  readonly properties: readonly Property[];
}

export interface AddColumn extends Node<'add-column'> {
  readonly table: QualifiedName;
  readonly column: ColumnDefinition;
  readonly isConditional: boolean;
}

export interface Insert extends Node<'insert'> {
  readonly table: QualifiedName;
  readonly columns: readonly Identifier[] | undefined;
  readonly query: Query;
  readonly onConflict?: OnConflict;
  readonly returnsId: boolean;
}

export interface OnConflict extends Node<'on-conflict'> {
  readonly key: readonly Identifier[] | undefined;
  /** Undefined for DO NOTHING. It is empty for DO UPDATE without SET. */
  readonly assignments: readonly Assignment[] | undefined;
  readonly where: Expression | undefined;
}

export interface CreateView extends Node<'create-view'> {
  readonly table: QualifiedName;
  readonly isMaterialized: boolean;
  /** `keep` for IF NOT EXISTS, and `replace` for OR REPLACE. */
  readonly ifExists: 'fail' | 'keep' | 'replace';
  readonly comment: StringLiteral | undefined;
  readonly properties: readonly Property[];
  readonly query: Query | Downsample;
  /** The query as it was written. */
  readonly sql: string;
}

export interface Downsample extends Node<'downsample'> {
  readonly table: QualifiedName;
  readonly every: Expression;
}

export interface DropView extends Node<'drop-view'> {
  readonly table: QualifiedName;
  readonly isMaterialized: boolean;
  readonly ifExists: boolean;
}

/** ALTER TABLE … ALTER COLUMN, whose `column` may also be a measure name. */
export interface SetDataType extends Node<'set-data-type'> {
  readonly table: QualifiedName;
  readonly column: Identifier;
  readonly type: TypeSyntax;
  /** Computes the new value. The default is a CAST of the old one. */
  readonly using: Expression | undefined;
}

export type RuleStatement = CreateRule | DropRule | PauseRule | ShowRules;

/** CREATE ALERT, or CREATE RECORDING RULE. */
export interface CreateRule extends Node<'create-rule'> {
  readonly rule: QualifiedName;
  readonly isRecording: boolean;
  /** `keep` for IF NOT EXISTS, and `replace` for OR REPLACE. */
  readonly ifExists: 'fail' | 'keep' | 'replace';
  readonly every: Expression;
  readonly pendingFor: Expression | undefined;
  readonly keepFiringFor: Expression | undefined;
  readonly properties: readonly Property[];
  readonly query: Query;
  /** The query as it was written. */
  readonly sql: string;
}

interface DropRule extends Node<'drop-rule'> {
  readonly rule: QualifiedName;
  readonly ifExists: boolean;
}

interface PauseRule extends Node<'pause-rule'> {
  readonly rule: QualifiedName;
  readonly isPaused: boolean;
}

interface ShowRules extends Node<'show-alerts' | 'show-active-alerts'> {
  readonly database: Identifier | undefined;
}
