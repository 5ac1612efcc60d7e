/**
 * Reads and writes the history of one database's alerts (base/rows/alert-history.ts), with the
 * permissions of the account's owner.
 *
 * The history is also the queue of notifications. When a destination has accepted a change, the
 * time is added to its row in the column `sent_to_NAME`. A row without that value is sent again.
 */
import { ALERT_DELIVERY_MS_MAX, RULE_EVALUATION_MS_MAX } from '../../base/limits/alerts.ts';
import {
  ALERT_HISTORY,
  type AlertState,
  activeAlertsSql,
  HISTORY_DIMENSIONS,
  historyTable,
  textEntries,
} from '../../base/rows/alert-history.ts';
import { DEFAULT_MEASURE_NAME } from '../../catalog/api.ts';
import { MeasureShape, Series, TIMESTAMP, type TypedRecord, VARCHAR } from '../../ingest/api.ts';
import { labelsFrom, labelsJson, labelValue } from '../../promql/api.ts';
import type { ResultRow } from '../../query/execute/api.ts';
import { resultRows } from '../../statements/api.ts';
import { type Alert, messageOf } from './alert.ts';
import { amendRows, type DatabaseName, type RuleDeps } from './rule-deps.ts';

/** The columns that alertOf() reads, after the time of the change. */
const COLUMNS =
  'to_milliseconds(active_since), alert, fingerprint, state, labels, annotations, measures, destinations';

export class AlertHistory {
  readonly #name: DatabaseName;
  readonly #deps: RuleDeps;
  readonly #signal: AbortSignal;

  /** Its queries end when the signal aborts. */
  constructor(name: DatabaseName, deps: RuleDeps, signal: AbortSignal) {
    this.#name = name;
    this.#deps = deps;
    this.#signal = signal;
  }

  /** Returns the alerts that are pending or firing, with the values of their latest change. */
  async active(): Promise<readonly Alert[]> {
    const sql = `SELECT to_milliseconds(changed), ${COLUMNS} FROM (${activeAlertsSql(this.#name.database)})`;
    return (await this.#rows(sql)).map(alertOf);
  }

  /** Returns the time of the latest change for each rule. */
  async lastChanges(): Promise<Map<string, number>> {
    const sql = `SELECT alert, to_milliseconds(max(time)) FROM ${historyTable(this.#name.database)} GROUP BY 1`;
    return new Map((await this.#rows(sql)).map(([rule, ms]) => [`${rule}`, Number(ms)]));
  }

  /** Returns the oldest changes that the destination is still to be told of. */
  async unsent(destination: string, limit: number): Promise<readonly Alert[]> {
    const { accountId, database } = this.#name;
    const table = this.#deps.catalog
      .forAccount(accountId)
      .table({ database, table: ALERT_HISTORY });
    const column = sentColumn(destination);
    const sql = `SELECT to_milliseconds(time), ${COLUMNS} FROM ${historyTable(database)}
      WHERE time > ago(${ALERT_DELIVERY_MS_MAX}ms) AND state IN ('firing', 'resolved')
        AND strpos(',' || destinations || ',', ',${destination},') > 0
        ${table.schema.column(column) ? `AND ${column} IS NULL` : ''}
      ORDER BY time, alert, fingerprint, state LIMIT ${limit}`;
    return (await this.#rows(sql)).map(alertOf);
  }

  /** Resolves when the changes are durable. */
  record(changes: readonly Alert[]): Promise<void> {
    return this.#write(changes, (alert) => ({
      active_since: nanosOf(alert.activeMs),
      severity: labelValue(alert.labels, 'severity'),
      message: messageOf(alert),
      labels: labelsJson(alert.labels),
      measures: alert.measures,
      annotations: labelsJson(alert.annotations),
      destinations: alert.destinations.join(),
    }));
  }

  markSent(destination: string, changes: readonly Alert[]): Promise<void> {
    const sent = { [sentColumn(destination)]: nanosOf(this.#deps.clock.nowMs()) };
    return this.#write(changes, () => sent);
  }

  /** An empty string is stored as NULL. */
  #write(changes: readonly Alert[], measuresOf: (alert: Alert) => Record<string, string | bigint>) {
    const records = changes.map((alert): TypedRecord => {
      const measures = Object.entries(measuresOf(alert)).filter(([, value]) => value !== '');
      const values = measures.map(([, value]) => value);
      const types = values.map((value) => (typeof value === 'string' ? VARCHAR : TIMESTAMP));
      const key = [alert.rule, alert.fingerprint, alert.state];
      return {
        series: Series.of(DEFAULT_MEASURE_NAME, HISTORY_DIMENSIONS, key),
        shape: new MeasureShape(
          measures.map(([name]) => name),
          types,
        ),
        values,
        time: nanosOf(alert.changedMs),
      };
    });
    const catalog = this.#deps.catalog.forAccount(this.#name.accountId);
    return amendRows({ ...this.#deps, catalog }, { ...this.#name, table: ALERT_HISTORY }, records);
  }

  async #rows(sql: string): Promise<readonly ResultRow[]> {
    const { queries, creatorOf } = this.#deps;
    const caller = creatorOf(this.#name.accountId, undefined, 'alerts');
    const statement = { sql, caller, signal: this.#signal, queueMsMax: RULE_EVALUATION_MS_MAX };
    const pages: (readonly ResultRow[])[] = [];
    for await (const page of resultRows(queries, statement)) pages.push(page);
    return pages.flat();
  }
}

/** The names of destinations need no quotes (host/config/notification-config.ts). */
function sentColumn(destination: string): string {
  return `sent_to_${destination}`;
}

function nanosOf(ms: number): bigint {
  return BigInt(Math.floor(ms)) * 1_000_000n;
}

function alertOf(row: ResultRow): Alert {
  const [changedMs, activeMs, rule, fingerprint, state, labels, annotations, measures, told] = row;
  return {
    rule: `${rule}`,
    fingerprint: `${fingerprint}`,
    state: state as AlertState,
    changedMs: Number(changedMs),
    activeMs: Number(activeMs),
    labels: labelsFrom(textEntries(labels)),
    annotations: textEntries(annotations).flat(),
    measures: `${measures ?? '{}'}`,
    destinations: told ? `${told}`.split(',') : [],
  };
}
