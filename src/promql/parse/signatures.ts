/** The names and types of functions and aggregation operators. */
import { DATE_FUNCTIONS, MATH_FUNCTIONS } from '../functions/instant-functions.ts';
import { RANGE_FUNCTIONS } from '../functions/range-functions.ts';
import type { ValueType } from './ast.ts';

export interface Signature {
  readonly parameters: readonly ValueType[];
  /** If present, the last parameter can be left out, or be given up to this many times. */
  readonly repeats?: number;
  readonly result?: 'scalar';
}

const [SCALAR, STRING, VECTOR, RANGE] = [
  'scalar',
  'string',
  'instant vector',
  'range vector',
] as const;

function all(names: Iterable<string>, signature: Signature) {
  return [...names].map((name) => [name, signature] as const);
}

/** They ignore floats, and so return nothing. */
export const OF_NATIVE_HISTOGRAMS = ['avg', 'count', 'stddev', 'stdvar', 'sum'].map(
  (name) => `histogram_${name}`,
);

/** A later entry replaces an earlier one. */
export const FUNCTIONS: ReadonlyMap<string, Signature> = new Map([
  ...all(MATH_FUNCTIONS.keys(), { parameters: [VECTOR] }),
  ...all(DATE_FUNCTIONS.keys(), { parameters: [VECTOR], repeats: 1 }),
  ...all([...RANGE_FUNCTIONS.keys(), 'absent_over_time'], { parameters: [RANGE] }),
  ...all(['absent', 'sort', 'sort_desc', 'timestamp', ...OF_NATIVE_HISTOGRAMS], {
    parameters: [VECTOR],
  }),
  ...all(['clamp_min', 'clamp_max'], { parameters: [VECTOR, SCALAR] }),
  ...all(['pi', 'time'], { parameters: [], result: SCALAR }),
  ['clamp', { parameters: [VECTOR, SCALAR, SCALAR] }],
  ['histogram_fraction', { parameters: [SCALAR, SCALAR, VECTOR] }],
  ['histogram_quantile', { parameters: [SCALAR, VECTOR] }],
  ['label_join', { parameters: [VECTOR, STRING, STRING, STRING], repeats: Infinity }],
  ['label_replace', { parameters: [VECTOR, STRING, STRING, STRING, STRING] }],
  ['predict_linear', { parameters: [RANGE, SCALAR] }],
  ['quantile_over_time', { parameters: [SCALAR, RANGE] }],
  ['round', { parameters: [VECTOR, SCALAR], repeats: 1 }],
  ['scalar', { parameters: [VECTOR], result: SCALAR }],
  ['vector', { parameters: [SCALAR] }],
]);

export const AGGREGATIONS: ReadonlyMap<string, Signature> = new Map([
  ...all('avg count group max min stddev stdvar sum'.split(' '), { parameters: [VECTOR] }),
  ...all(['bottomk', 'quantile', 'topk'], { parameters: [SCALAR, VECTOR] }),
  ['count_values', { parameters: [STRING, VECTOR] }],
]);

const EXPERIMENTAL = `double_exponential_smoothing end histogram_quantiles info limit_ratio limitk
  mad_over_time max_of min_of range sort_by_label sort_by_label_desc start start_timestamp step
  ts_of_first_over_time ts_of_last_over_time ts_of_max_over_time ts_of_min_over_time`.split(/\s+/);

export function experimental(what: string): string {
  return `${what} is experimental in Prometheus, and is not supported`;
}

export function native(what: string): string {
  return `${what} needs native histograms, which are not supported`;
}

/** Says why there is no such function. */
export function missingFunction(name: string): string {
  if (EXPERIMENTAL.includes(name)) return experimental(`function "${name}"`);
  return `unknown function with name "${name}"`;
}
