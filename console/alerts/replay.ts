/** Runs the query of an alert as of past times, to find out when the alert would have fired. */
import { ServiceError } from '../../src/base/errors.ts';
import { ALERT_ROWS_MAX } from '../../src/base/limits/alerts.ts';
import { analyse } from '../../src/query/analyse/api.ts';
import { parseStatement } from '../../src/query/parse/api.ts';
import type { TableName } from '../details/address.ts';
import { ResultRows } from '../results/rows.ts';
import { queryPages, queryTexts } from '../server/query.ts';
import { call, isDenied, ServiceFailure } from '../server/request.ts';
import {
  areViewsKnown,
  columnsOf,
  knownSchema,
  NotYetKnown,
  noticeChanges,
  viewKindOf,
  whenKnown,
} from '../server/schema.ts';
import { countText } from '../texts.ts';
import { secondText } from '../times.ts';
import { NoPast, queryAsOf } from './as-of.ts';
import { type Episode, type Evaluation, episodesOf, evaluationTimes } from './episodes.ts';

/** The number of concurrent evaluations, which leaves room for other queries on the server. */
const EVALUATIONS_AT_ONCE = 3;

export interface ReplayRequest {
  /** The CREATE ALERT statement, and the query in it. */
  readonly statement: string;
  readonly sql: string;
  readonly severity: string;
  readonly everyMs: number;
  readonly forMs: number;
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Replay {
  readonly times: readonly number[];
  readonly stepMs: number;
  /** The `alert` of an episode is a JSON array with the name and the value of each label. */
  readonly episodes: readonly Episode[];
  /** Whether one evaluation has returned several rows with the same labels. */
  readonly hasDuplicates: boolean;
}

/** Reports its progress as a share from 0 to 1. Throws an error with a message for the user. */
export async function replay(
  request: ReplayRequest,
  signal: AbortSignal,
  onProgress: (share: number) => void,
): Promise<Replay> {
  const { statement, sql, severity, everyMs, forMs, fromMs } = request;
  await call('PrepareQuery', { QueryString: statement, ValidateOnly: true }, { signal }).catch(
    (error) => {
      // A user who may not create the alert may still be allowed to run its query.
      if (!isDenied(error)) throw error;
    },
  );
  if (!(everyMs > 0 && forMs >= 0)) throw new NoPast('Write durations like 30s, 5m, 1h or 1d.');
  if (severity.includes('{{'))
    throw new NoPast('The severity is a template, and an alert starts anew when that changes.');
  // The query may read a table that is newer than the cached schema.
  await noticeChanges().catch(() => {});
  const queryAt = await queryAsOf(sql, timeColumnOf);
  const [[nowMs] = []] = await queryTexts('SELECT to_milliseconds(now())', signal);
  const toMs = Math.min(request.toMs, Number(nowMs));
  const { times, stepMs } = evaluationTimes({ fromMs, toMs }, everyMs);
  if (times.length === 0) throw new NoPast('The charted range is in the future.');

  const keys = typedLabelsOf(statement);
  // The server gives these labels the same value for all rows, or drops them.
  const ignored = ['alertname', '__name__', ...(severity === '' ? [] : ['severity'])];
  const isLabel = ({ name, type }: ResultRows['columns'][number]) =>
    (type === 'varchar' || keys.includes(name)) && !ignored.includes(name);
  const waiting = [...times];
  const evaluations: Evaluation[] = [];
  const evaluateAll = async () => {
    for (let atMs = waiting.pop(); atMs !== undefined; atMs = waiting.pop()) {
      const rows = await rowsAt(queryAt(atMs), atMs, signal).catch((error) => {
        waiting.length = 0;
        throw error;
      });
      evaluations.push({ atMs, alerts: alertsOf(rows, isLabel) });
      onProgress(evaluations.length / times.length);
    }
  };
  await Promise.all(Array.from({ length: EVALUATIONS_AT_ONCE }, evaluateAll));
  evaluations.sort((a, b) => a.atMs - b.atMs);
  const hasDuplicates = evaluations.some(({ alerts }) => new Set(alerts).size < alerts.length);
  return { times, stepMs, episodes: episodesOf(evaluations, forMs), hasDuplicates };
}

/**
 * A plain view may read the clock or aggregate later rows, and the bins of a materialized view
 * include rows that came after the bin's time. Neither can therefore be limited to the past.
 */
async function timeColumnOf({ database, table }: TableName): Promise<string | undefined> {
  const [columns, view] = await whenKnown(
    () => [columnsOf(database, table), viewKindOf(database, table)] as const,
  );
  const name = `${database}.${table}`;
  if (view) throw new NoPast(`${name} is a ${view}, whose earlier contents are not known.`);
  if (columns === undefined || !areViewsKnown(database))
    throw new NoPast(`The definition of ${name} could not be read.`);
  return columns.find(({ kind }) => kind === 'time')?.name;
}

/** Returns the result columns that are labels without being strings, such as a numeric device id. */
function typedLabelsOf(statement: string): readonly string[] {
  try {
    const analysed = analyse(parseStatement(statement), knownSchema);
    const change = analysed.kind === 'rule-change' ? analysed.change : undefined;
    return change?.kind === 'create-rule' ? change.rule.keys : [];
  } catch (error) {
    // Only the server knows the columns of promql(), whose labels are all strings.
    if (error instanceof ServiceError || error instanceof NotYetKnown) return [];
    throw error;
  }
}

async function rowsAt(sql: string, atMs: number, signal: AbortSignal): Promise<ResultRows> {
  const rows = new ResultRows();
  const asOf = `As of ${secondText(atMs)}, the query`;
  try {
    for await (const page of queryPages(sql, signal)) {
      rows.append(page);
      if (rows.length <= ALERT_ROWS_MAX) continue;
      const limit = countText(ALERT_ROWS_MAX);
      throw new NoPast(`${asOf} returns more than ${limit} rows, with which a rule fails.`);
    }
  } catch (error) {
    if (!(error instanceof ServiceFailure)) throw error;
    // The position refers to the rewritten query, which the user has not seen.
    throw new NoPast(`${asOf} fails: ${error.message.replace(/^line \d+:\d+: /, '')}`);
  }
  return rows;
}

/** As on the server, a label that is empty or NULL counts as absent. */
function alertsOf(
  rows: ResultRows,
  isLabel: (column: ResultRows['columns'][number]) => boolean,
): readonly string[] {
  return Array.from({ length: rows.length }, (_, row) => {
    const labels = rows.columns.flatMap((column, at) => {
      const text = isLabel(column) && rows.text(row, at);
      return text ? [[column.name, text]] : [];
    });
    return JSON.stringify(labels.sort());
  });
}
