/** Reads the active alerts and the recent changes of several databases for the Alerts page. */
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { historyTable, textEntries } from '../../src/base/rows/alert-history.ts';
import { quotedName, quotedText } from '../../src/base/text/sql-quotes.ts';
import { datumText, queryPages } from '../server/query.ts';
import { serverMs } from '../times.ts';
import type { LabelList } from './labels.tsx';

/** The number of changes that the history shows. Older ones are found by searching. */
export const CHANGES_MAX = 50;
const READ_EVERY_MS = 5000;
/** The history is searched only once the user has stopped typing for this long. */
const SEARCH_AFTER_MS = 250;
const DATABASES_AT_ONCE = 3;

/** One change of an alert's state. For an active alert, it is the change that led to its state. */
export interface Change {
  readonly key: string;
  readonly database: string;
  readonly rule: string;
  readonly state: string;
  readonly changedMs: number;
  readonly severity: string;
  readonly message: string;
  /** Without the labels that repeat the name of the rule or the severity. */
  readonly labels: LabelList;
  /** Present if this is the server's alert about the rule itself. */
  readonly problem: 'failing' | 'behind' | undefined;
  readonly deliveries: readonly { readonly destination: string; readonly isDelivered: boolean }[];
}

export interface AlertStates {
  readonly active: readonly Change[];
  /** The newest change comes first. */
  readonly history: readonly Change[];
  /** One message for each database that could not be read. */
  readonly errors: readonly string[];
}

/**
 * Polls the databases, and returns undefined until they have been read. `search` narrows only the
 * history, and must be in lower case. They are read again at once when `version` changes.
 */
export function useAlertStates(
  databases: readonly string[],
  search: string,
  version: number,
): AlertStates | undefined {
  const states = useSignal<AlertStates | undefined>(undefined);
  useEffect(() => {
    const stopping = new AbortController();
    const read = async () => {
      const found = await readStates(databases, search, stopping.signal);
      if (stopping.signal.aborted) return;
      states.value = found;
      timer = setTimeout(read, READ_EVERY_MS);
    };
    let timer = setTimeout(read, search === '' ? 0 : SEARCH_AFTER_MS);
    return () => {
      stopping.abort();
      clearTimeout(timer);
    };
  }, [databases.join('\n'), search, version]);
  return states.value;
}

async function readStates(
  databases: readonly string[],
  search: string,
  signal: AbortSignal,
): Promise<AlertStates> {
  const active: Change[] = [];
  const history: Change[] = [];
  const errors: string[] = [];
  const waiting = [...databases];
  const readAll = async () => {
    for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
      const read = { database: name, signal };
      try {
        await readChanges(`SHOW ACTIVE ALERTS FROM ${quotedName(name)}`, active, read);
        await readChanges(historySql(name, search), history, read);
      } catch (error) {
        errors.push(`The alerts of ${name} could not be read. ${(error as Error).message}`);
      }
    }
  };
  await Promise.all(Array.from({ length: DATABASES_AT_ONCE }, readAll));
  const newestFirst = (a: Change, b: Change) => b.changedMs - a.changedMs;
  return {
    active: active.sort(
      (a, b) => a.state.localeCompare(b.state) || newestFirst(a, b) || a.key.localeCompare(b.key),
    ),
    history: history
      .sort((a, b) => newestFirst(a, b) || a.database.localeCompare(b.database))
      .slice(0, CHANGES_MAX),
    errors: errors.sort(),
  };
}

/** It selects all columns, because each destination adds one when it first accepts a change. */
function historySql(database: string, search: string): string {
  const texts = ['alert', 'severity', 'message', 'labels'].map((name) => `coalesce(${name}, '')`);
  const text = `lower(${quotedText(`${database}.`)} || ${texts.join(" || ' ' || ")})`;
  const matches = search === '' ? '' : `AND strpos(${text}, ${quotedText(search)}) > 0`;
  return `SELECT * FROM ${historyTable(database)} WHERE active_since IS NOT NULL ${matches}
ORDER BY time DESC, alert, labels LIMIT ${CHANGES_MAX}`;
}

async function readChanges(
  sql: string,
  into: Change[],
  { database, signal }: { readonly database: string; readonly signal: AbortSignal },
): Promise<void> {
  for await (const { ColumnInfo, Rows } of queryPages(sql, signal)) {
    const positions = new Map(ColumnInfo.map(({ Name = '' }, at) => [Name.toLowerCase(), at]));
    for (const { Data } of Rows) {
      const column = (name: string) => datumText(Data[positions.get(name) ?? -1] ?? {}) ?? '';
      into.push(changeOf(database, column));
    }
  }
}

function changeOf(database: string, column: (name: string) => string): Change {
  const [rule, fingerprint, state] = [column('alert'), column('fingerprint'), column('state')];
  const time = column('changed') || column('time');
  const problem = fingerprint === 'failing' || fingerprint === 'behind' ? fingerprint : undefined;
  const repeated = ['alertname', 'severity', ...(problem ? ['rule'] : [])];
  const destinations = column('destinations').split(',').filter(Boolean);
  return {
    key: JSON.stringify([database, rule, fingerprint, state, time]),
    database,
    rule,
    state,
    changedMs: serverMs(time),
    severity: column('severity'),
    message: column('message'),
    labels: textEntries(column('labels')).filter(([name]) => !repeated.includes(name)),
    problem,
    deliveries: destinations.map((destination) => ({
      destination,
      isDelivered: column(`sent_to_${destination.toLowerCase()}`) !== '',
    })),
  };
}
