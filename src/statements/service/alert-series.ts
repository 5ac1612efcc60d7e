/**
 * Computes Prometheus's metric ALERTS from the history of a database's alerts. While an alert is
 * pending or firing, it has a sample of 1 at each evaluation of its rule. A table may also have
 * stored samples of ALERTS, which another Prometheus has sent; a query sees both.
 */
import { isAllowed, tableResource } from '../../base/caller.ts';
import { validation } from '../../base/errors.ts';
import { PROMQL_QUEUE_MS_DEFAULT, PROMQL_VIEW_VALUES_MAX } from '../../base/limits/promql.ts';
import { ALERT_HISTORY, historyTable, textEntries } from '../../base/rows/alert-history.ts';
import { ALERTS_METRIC, NAME_LABEL, TABLE_LABEL } from '../../base/rows/metric-names.ts';
import type { Clock } from '../../host/clock.ts';
import {
  ABSENT,
  type GivenSeries,
  labelsFrom,
  type MetricsRequest,
  type Selection,
} from '../../promql/api.ts';
import { resultRows } from './result-rows.ts';
import type { SeriesReader } from './view-series.ts';

/** The time between the samples of an alert whose rule has been dropped. */
const EVERY_MS_DEFAULT = 60_000;

/** The time during which an alert had one state. */
interface Period {
  readonly rule: string;
  readonly state: string;
  readonly labels: string;
  readonly fromMs: number;
  /** Undefined if it has lasted beyond the selection. */
  untilMs?: number;
}

/** Throws ServiceError. A caller who may not read the history sees only stored samples. */
export async function withAlertSeries(
  request: MetricsRequest,
  reader: SeriesReader & { readonly clock: Clock },
): Promise<MetricsRequest> {
  const { database } = request.table;
  const history = { database, table: ALERT_HISTORY };
  const rules = reader.catalog.findDatabase(database)?.rules;
  if (rules === undefined || !request.selections.some(isOfAlerts)) return request;
  const mayRead = isAllowed(reader.caller, 'timestream:Select', tableResource(history));
  if (!mayRead || reader.catalog.findTable(history) === undefined) return request;
  const selections: Selection[] = [];
  for (const selection of request.selections) {
    const { fromMs, toMs } = selection;
    const range = { fromMs: Math.max(0, fromMs), toMs: Math.min(toMs, reader.clock.nowMs()) };
    if (!isOfAlerts(selection) || range.toMs < range.fromMs) {
      selections.push(selection);
      continue;
    }
    const periods = await periodsOf(database, range, reader);
    const added = seriesOf(periods, range, (rule) => rules.get(rule)?.everyMs ?? EVERY_MS_DEFAULT);
    selections.push({ ...selection, added });
  }
  return { ...request, selections };
}

function isOfAlerts({ matchers }: Selection): boolean {
  return (
    matchers.some(
      ({ name, match, value }) => name === NAME_LABEL && match === '=' && value === ALERTS_METRIC,
    ) && !matchers.some(({ name }) => name === TABLE_LABEL)
  );
}

type Range = Pick<Selection, 'fromMs' | 'toMs'>;

/** Returns the periods of pending and firing alerts that reach into the range, by their start. */
async function periodsOf(
  database: string,
  { fromMs, toMs }: Range,
  { queries, caller, signal }: SeriesReader,
): Promise<readonly Period[]> {
  const rows = `FROM ${historyTable(database)} WHERE active_since IS NOT NULL`;
  const [from, to] = [fromMs, toMs].map((ms) => `from_milliseconds(${Math.floor(ms)})`);
  const sql = `SELECT to_milliseconds(max(time)), alert, fingerprint, max_by(state, time), max_by(labels, time)
    ${rows} AND time < ${from} GROUP BY 2, 3 HAVING max_by(state, time) IN ('pending', 'firing')
    UNION ALL SELECT to_milliseconds(time), alert, fingerprint, state, labels
    ${rows} AND time BETWEEN ${from} AND ${to} ORDER BY 1 LIMIT ${PROMQL_VIEW_VALUES_MAX + 1}`;
  const statement = { sql, caller, signal: signal(), queueMsMax: PROMQL_QUEUE_MS_DEFAULT };
  const periods: Period[] = [];
  const latest = new Map<string, Period>();
  for await (const page of resultRows(queries, statement)) {
    for (const [ms, rule, fingerprint, state, labels] of page) {
      const period = {
        rule: `${rule}`,
        state: `${state}`,
        labels: `${labels}`,
        fromMs: Number(ms),
      };
      const before = latest.get(`${fingerprint} ${rule}`);
      if (before !== undefined) before.untilMs = period.fromMs;
      latest.set(`${fingerprint} ${rule}`, period);
      if (periods.push(period) > PROMQL_VIEW_VALUES_MAX) throw tooManySamples();
    }
  }
  return periods.filter(({ state }) => state === 'pending' || state === 'firing');
}

function seriesOf(
  periods: readonly Period[],
  { fromMs, toMs }: Range,
  everyMsOf: (rule: string) => number,
): readonly GivenSeries[] {
  const all = new Map<string, GivenSeries & { times: number[]; values: number[] }>();
  let samples = 0;
  for (const period of periods) {
    const { rule, state, untilMs = Infinity } = period;
    const own = new Map([
      ...textEntries(period.labels),
      [NAME_LABEL, ALERTS_METRIC],
      ['alertstate', state],
    ]);
    const key = JSON.stringify([rule, state, period.labels]);
    const series = all.get(key) ?? { labels: labelsFrom(own), times: [], values: [] };
    const add = (ms: number, value: number): void => {
      if (++samples > PROMQL_VIEW_VALUES_MAX) throw tooManySamples();
      series.times.push(ms);
      series.values.push(value);
      all.set(key, series);
    };
    const everyMs = everyMsOf(rule);
    const skipped = Math.max(0, Math.ceil((fromMs - period.fromMs) / everyMs));
    for (let ms = period.fromMs + skipped * everyMs; ms < untilMs && ms <= toMs; ms += everyMs)
      add(ms, 1);
    if (untilMs <= toMs) add(untilMs, ABSENT);
  }
  return [...all.values()];
}

function tooManySamples(): Error {
  return validation(
    `A selector can read at most ${PROMQL_VIEW_VALUES_MAX} samples of ${ALERTS_METRIC}.`,
  );
}
