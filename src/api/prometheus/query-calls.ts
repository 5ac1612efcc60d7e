/** The calls of Prometheus's HTTP API, by their paths below `/api/v1/`. */

import { validation } from '../../base/errors.ts';
import { metricDescriptions, type TableSchema } from '../../catalog/api.ts';
import type { RuleStatus } from '../../jobs/api.ts';
import {
  cardinalityRequest,
  checkRange,
  type Listing,
  type MetricsRequest,
  otlpMetricName,
  queryRequest,
  type Steps,
  unitWords,
} from '../../promql/api.ts';
import type { Parameters } from './query-parameters.ts';
import { alertsData, rulesData } from './rule-calls.ts';

export interface CallContext {
  readonly parameters: Parameters;
  readonly nowMs: number;
  readonly schema: TableSchema | undefined;
  /** The segment of the path that names a label. */
  readonly label: string;
  /** Returns the rules of the database, or none if the caller may not read their history. */
  readonly rules: () => Promise<readonly RuleStatus[]>;
}

/** Returns what is to be read, or else the member `data` of the response. */
export type ApiCall = (
  context: CallContext,
) =>
  | Omit<MetricsRequest, 'table'>
  | { readonly data: unknown }
  | Promise<{ readonly data: unknown }>;

/** Clients choose their features by this version. */
const BUILD = {
  version: '3.14.0',
  revision: '',
  branch: 'tessera',
  buildUser: '',
  buildDate: '',
  goVersion: '',
};

export const API_CALLS: Readonly<Record<string, ApiCall>> = {
  query({ parameters, nowMs }) {
    const timeMs = parameters.timeMs('time', Math.floor(nowMs));
    return query(parameters, { startMs: timeMs, endMs: timeMs, stepMs: 0 });
  },
  query_range({ parameters }) {
    const [startMs, endMs] = [parameters.timeMs('start'), parameters.timeMs('end')];
    const steps = { startMs, endMs, stepMs: parameters.durationMs('step') };
    checkRange(steps);
    return { ...query(parameters, steps), mayEstimate: true };
  },
  series({ parameters }) {
    if (parameters.text('match[]') === '') throw validation('no match[] parameter provided');
    return listing(parameters, { kind: 'series' });
  },
  labels: ({ parameters }) => listing(parameters, { kind: 'labels' }),
  'label/{name}/values': ({ parameters, label }) =>
    listing(parameters, { kind: 'values', label: unescaped(label) }),
  metadata,
  'status/buildinfo': () => ({ data: BUILD }),
  'status/tsdb': ({ parameters, nowMs }) => ({
    ...cardinalityRequest(Math.floor(nowMs)),
    limit: parameters.limit(),
  }),
  rules: async ({ rules, parameters }) => ({ data: rulesData(await rules(), parameters) }),
  alerts: async ({ rules }) => ({ data: alertsData(await rules()) }),
  query_exemplars: () => ({ data: [] }),
};

function query(parameters: Parameters, steps: Steps) {
  const lookbackMs = Math.max(0, parameters.durationMs('lookback_delta', 0)) || undefined;
  const request = parameters.read('query', (text) => queryRequest(text, steps, lookbackMs));
  return { ...request, binMsMax: parameters.binMsMax() ?? Infinity, limit: parameters.limit() };
}

function listing(parameters: Parameters, output: Listing) {
  return { selections: parameters.selections(), output, limit: parameters.limit() };
}

/** Decodes Prometheus's escaping of names, in which `U__a_2e_b` is `a.b`. */
function unescaped(label: string): string {
  if (!label.startsWith('U__')) return label;
  const character = (_: string, code: string) => (code ? String.fromCodePoint(+`0x${code}`) : '_');
  return label.slice(3).replace(/_([\da-f]{0,5})_/gi, character);
}

function metadata({ parameters, schema }: CallContext) {
  const limitOf = (name: string) =>
    /^-\d+$/.test(parameters.text(name)) ? undefined : parameters.limit(name);
  const [limit, perMetric] = [limitOf('limit'), limitOf('limit_per_metric')];
  const only = parameters.text('metric');
  const metrics = new Map<string, readonly object[]>();
  for (const [stored, descriptions] of schema ? metricDescriptions(schema) : []) {
    for (const description of descriptions) {
      const { type, help, unit, isOtlp } = description;
      const name = isOtlp ? otlpMetricName(stored, description) : stored;
      if (only !== '' && name !== only) continue;
      const shown = {
        type: type === 'sum' ? 'gauge' : type,
        help,
        unit: isOtlp ? unitWords(unit).join('_') : unit,
      };
      metrics.set(name, [shown, ...(metrics.get(name) ?? [])].slice(0, perMetric));
    }
  }
  return { data: Object.fromEntries([...metrics].slice(0, limit)) };
}
