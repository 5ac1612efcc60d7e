/**
 * The catalog entries of *rules*: alerts, and recording rules, which store the result of a PromQL
 * expression as a metric. A rule belongs to a database. Only its definition is in the catalog; what
 * is pending or firing is in a table (base/rows/alert-history.ts).
 */

interface TableName {
  readonly database: string;
  readonly table: string;
}

/** Names with the templates of their values (promql/templates/). */
export type Templates = readonly (readonly [name: string, template: string])[];

/** All intervals are in milliseconds. */
export interface RuleDefinition {
  readonly kind: 'alert' | 'recording';
  readonly everyMs: number;
  /** How long a row has to be in the result before its alert fires. */
  readonly forMs: number;
  /** How long an alert keeps firing after its row has left the result. */
  readonly keepFiringMs: number;
  /** The query as it was written. */
  readonly sql: string;
  /** The database of the query's unqualified table names. */
  readonly schema?: string | undefined;
  /** Present if the query is only a call of promql(). It is then evaluated as Prometheus does. */
  readonly promql?: PromqlSource | undefined;
  readonly labels: Templates;
  readonly annotations: Templates;
  /** The names of the destinations. Without them, alerts go to all that the account may use. */
  readonly notify?: readonly string[] | undefined;
  /** A lower limit on the rows of the result than the usual one. */
  readonly rowsMax?: number | undefined;
  /**
   * The property `rule_name`: the label `alertname` or the name of the recorded metric, if that is
   * not the rule's name.
   */
  readonly title?: string | undefined;
  readonly group?: RuleGroup | undefined;
}

export interface PromqlSource extends TableName {
  readonly expression: string;
  /** How long before the time of an evaluation the samples are read. */
  readonly offsetMs: number;
}

/** The rules with the same file and group name are evaluated one after the other, by position. */
export interface RuleGroup {
  readonly file: string;
  readonly name: string;
  readonly position: number;
}

/** What the analysis of CREATE ALERT has found out about the query. */
export interface RuleAnalysis {
  /** The tables and views that it reads. They cannot be dropped or renamed while the rule runs. */
  readonly reads: readonly TableName[];
  /** The result columns that identify an alert although they are not strings: typed dimensions. */
  readonly keys: readonly string[];
}

export interface RuleEntry extends RuleDefinition, RuleAnalysis {
  readonly name: string;
  /** Id of the user for whom the query runs; absent for the account's owner. */
  readonly creator?: string | undefined;
  readonly isPaused: boolean;
  /** Evaluations are due at this time and every `everyMs` later. A replacement keeps it. */
  readonly createdMs: number;
}

export type RuleChange = { readonly database: string; readonly name: string } & (
  | {
      readonly kind: 'create-rule';
      readonly rule: RuleDefinition & RuleAnalysis;
      readonly ifExists: 'fail' | 'keep' | 'replace';
      readonly creator?: string | undefined;
    }
  | { readonly kind: 'drop-rule'; readonly ifExists: boolean }
  | { readonly kind: 'pause-rule'; readonly isPaused: boolean }
);
