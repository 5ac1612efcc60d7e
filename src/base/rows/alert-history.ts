/**
 * The table in which a database keeps the state of its alerts. Each row is one change of state:
 *
 *     pending ──► firing ──► resolved
 *        └──► inactive
 *
 * An alert is identified by the name of its rule and by a *fingerprint*, which is a hash of its
 * labels. The table is an ordinary one, so that recovery, backups and moves need no special code.
 */
import { MAGNETIC_RETENTION_DAYS_MAX } from '../limits/catalog.ts';
import { quotedName } from '../text/sql-quotes.ts';

export const ALERT_HISTORY = 'alert_history';

export type AlertState = 'pending' | 'firing' | 'resolved' | 'inactive';

/**
 * The state is part of the key. If two processes evaluate a rule during a failover, neither can
 * therefore overwrite a different change that the other has recorded for the same time.
 */
export const HISTORY_DIMENSIONS = ['alert', 'fingerprint', 'state'] as const;

/** `labels`, `measures` and `annotations` are JSON objects, and `destinations` is a list with commas. */
export const HISTORY_MEASURES = {
  active_since: 'timestamp',
  severity: 'varchar',
  message: 'varchar',
  labels: 'varchar',
  measures: 'varchar',
  annotations: 'varchar',
  destinations: 'varchar',
} as const;

export function historyTable(database: string): string {
  return `${quotedName(database)}.${ALERT_HISTORY}`;
}

/** The table keeps its rows whatever the database's default, because they are the state of alerts. */
export function createHistorySql(database: string): string {
  const measures = Object.entries(HISTORY_MEASURES).map((column) => column.join(' '));
  const dimensions = HISTORY_DIMENSIONS.map((name) => `${name} varchar`);
  return `CREATE TABLE IF NOT EXISTS ${historyTable(database)}
    (time timestamp, ${dimensions}, ${measures})
    COMMENT 'The changes of state of the alerts of this database.'
    WITH (dimensions = ARRAY['${HISTORY_DIMENSIONS.join("', '")}'],
      magnetic_retention = ${MAGNETIC_RETENTION_DAYS_MAX}d)`;
}

/**
 * Returns the query for the alerts that are pending or firing. An alert counts as firing until a
 * later row resolves it, because during a failover a second process may record it as pending again.
 * Without a database, the query has the same columns and no rows.
 */
export function activeAlertsSql(database: string | undefined): string {
  const measures = Object.keys(HISTORY_MEASURES);
  const lastChange = (state: AlertState) =>
    `max(if(state = '${state}', time)) OVER (PARTITION BY alert, fingerprint)`;
  return `SELECT alert, state, time AS changed, ${measures}, fingerprint
    FROM (SELECT *, ${lastChange('firing')} AS fired, ${lastChange('resolved')} AS resolved,
        max(time) OVER (PARTITION BY alert, fingerprint) AS newest
      FROM (SELECT alert, fingerprint, state, max(time) AS time,
          ${measures.map((name) => `max_by(${name}, time) AS ${name}`)}
        FROM ${database === undefined ? emptyHistory() : historyTable(database)}
        WHERE active_since IS NOT NULL GROUP BY 1, 2, 3))
    WHERE if(fired >= coalesce(resolved, fired), state = 'firing', state = 'pending' AND time = newest)
    ORDER BY state, alert, labels`;
}

function emptyHistory(): string {
  const columns = [
    ['time', 'timestamp'],
    ...HISTORY_DIMENSIONS.map((name) => [name, 'varchar']),
    ...Object.entries(HISTORY_MEASURES),
  ];
  return `(SELECT ${columns.map(([name, type]) => `CAST(NULL AS ${type}) AS ${name}`)})`;
}

/**
 * Reads a column with a JSON object of strings. Users can write to the table, so anything else
 * counts as an empty object.
 */
export function textEntries(json: unknown): readonly (readonly [string, string])[] {
  try {
    const entries = Object.entries(JSON.parse(String(json)) ?? {});
    return entries.filter((entry): entry is [string, string] => typeof entry[1] === 'string');
  } catch {
    return [];
  }
}
