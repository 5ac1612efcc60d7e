/** Gives OTLP metrics the names and labels that Prometheus gives them when it receives OTLP. */
import { TEMPORALITY_LABEL, UNIT_LABEL } from '../../base/metric-names.ts';
import type { MetricDescription } from '../../catalog/api.ts';
import { parseNumber, plainNumber } from '../numbers.ts';

function wordsOf(pairs: string): ReadonlyMap<string, string> {
  return new Map(pairs.split(/\s+/).map((pair) => pair.split('=') as [string, string]));
}

const UNITS = wordsOf(`d=days h=hours min=minutes s=seconds ms=milliseconds us=microseconds
  ns=nanoseconds By=bytes KiBy=kibibytes MiBy=mebibytes GiBy=gibibytes TiBy=tibibytes KBy=kilobytes
  MBy=megabytes GBy=gigabytes TBy=terabytes m=meters V=volts A=amperes J=joules W=watts g=grams
  Cel=celsius Hz=hertz %=percent 1=`);
const DIVISORS = wordsOf('s=second m=minute h=hour d=day w=week mo=month y=year');

const [NAMESPACE, SERVICE, INSTANCE] = ['service.namespace', 'service.name', 'service.instance.id'];
const IDENTIFYING = new Map([
  [NAMESPACE, 'job'],
  [SERVICE, 'job'],
  [INSTANCE, 'instance'],
]);

/** The stored numbers of these labels are spelled in another way. */
export const BOUND_LABELS = ['le', 'quantile'];

function tokensOf(text: string): string[] {
  return text.split(/[^a-zA-Z0-9:]+/).filter((token) => token !== '');
}

/** Spells out a unit, such as `By/s`. An annotation, such as `{request}`, has no words. */
export function unitWords(unit: string): readonly string[] {
  const [, above = '', below = ''] = /^([^/]*)\/?(.*)$/s.exec(unit)!;
  const spelled = (symbol: string, known: typeof UNITS) =>
    /[{}]/.test(symbol) ? '' : tokensOf(known.get(symbol.trim()) ?? symbol).join('_');
  const divisor = spelled(below, DIVISORS);
  return [spelled(above, UNITS), divisor && `per_${divisor}`].filter((word) => word !== '');
}

export function otlpMetricName(name: string, { type, unit }: MetricDescription): string {
  const own = tokensOf(name);
  const tokens = [...own, ...unitWords(unit).filter((word) => !own.includes(word))];
  const last = type === 'counter' ? 'total' : type === 'gauge' && unit === '1' && 'ratio';
  const all = last ? [...tokens.filter((token) => token !== last), last] : tokens;
  return all.join('_').replace(/^(?=\d)/, '_');
}

/** Returns the names that an attribute may get. The first is the usual one. */
export function otlpLabelNames(attribute: string): readonly string[] {
  const name = escaped(attribute);
  if (name === 'job' || name === 'instance') return [name, `exported_${name}`];
  return [IDENTIFYING.get(attribute) ?? name];
}

function escaped(attribute: string): string {
  return attribute.replace(/[^a-zA-Z0-9]/gu, '_').replace(/^(?=\d)/, 'key_');
}

/** Other attributes of the resource remain labels, as if Prometheus promoted all of them. */
export function otlpLabels(attributes: ReadonlyMap<string, string>): Map<string, string> {
  const labels = new Map<string, string>();
  for (const [attribute, value] of [...attributes].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (IDENTIFYING.has(attribute) || attribute === UNIT_LABEL) continue;
    const name = escaped(attribute);
    labels.set(name, labels.has(name) ? `${labels.get(name)};${value}` : value);
  }
  if (labels.get(TEMPORALITY_LABEL) === 'cumulative') labels.delete(TEMPORALITY_LABEL);
  const job = [NAMESPACE, SERVICE].flatMap((name) => attributes.get(name) ?? []).join('/');
  for (const [name, value] of Object.entries({ job, instance: attributes.get(INSTANCE) })) {
    if (!value) continue;
    if (labels.has(name)) labels.set(`exported_${name}`, labels.get(name)!);
    labels.set(name, value);
  }
  for (const name of BOUND_LABELS) {
    const bound = parseNumber(labels.get(name) ?? '');
    if (`${bound}` === labels.get(name)) labels.set(name, plainNumber(bound!));
  }
  return labels;
}
