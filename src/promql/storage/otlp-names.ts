/** Gives OTLP metrics the names and labels that Prometheus gives them when it receives OTLP. */
import { MONOTONIC_LABEL, TEMPORALITY_LABEL, UNIT_LABEL } from '../../base/rows/metric-names.ts';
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

/** Unlike Prometheus, this keeps the letters of other scripts, whose names would all be the same. */
const SEPARATOR = /[^a-zA-Z0-9\p{L}\p{M}]|(?![a-zA-Z])[\p{Script=Latin}\p{Script=Inherited}µμ]/gu;

function tokensOf(text: string): string[] {
  return text
    .replace(SEPARATOR, (each) => (each === ':' ? each : '_'))
    .split('_')
    .filter((token) => token !== '');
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

/** Returns all that the name of a stored series depends on, besides its measure name. */
export function kindOfSeries(attributes: ReadonlyMap<string, string>): string {
  return [TEMPORALITY_LABEL, MONOTONIC_LABEL, UNIT_LABEL]
    .map((name) => attributes.get(name))
    .join();
}

/** Whether the first cumulative sum of a metric was a counter; undefined if it has had none. */
export function isFirstMonotonic(all: readonly MetricDescription[]): boolean | undefined {
  const first = all.find(
    ({ isOtlp, type, isCumulative }) => isOtlp && (type === 'counter' || isCumulative),
  );
  return first && first.type === 'counter';
}

/** Lists the kinds of series to which each OTLP description of a metric gives its name. */
export function describedKinds(all: readonly MetricDescription[]) {
  const isUsuallyMonotonic = isFirstMonotonic(all) ?? false;
  const own = all.filter(({ isOtlp }) => isOtlp);
  const kinds = own.flatMap((description) => {
    const { type, unit } = description;
    if (type === 'gauge' || type === 'summary') return [[`,,${unit}`, description] as const];
    const isCounter = type === 'counter';
    const isUsual = type === 'histogram' || isCounter === isUsuallyMonotonic;
    return [`cumulative,${isCounter}`, isUsual && 'cumulative,', !isCounter && 'delta,'].flatMap(
      (kind) => (kind ? [[`${kind},${unit}`, description] as const] : []),
    );
  });
  // A sender may have left the temporality unspecified.
  return [...kinds, ...own.map((description) => [`,,${description.unit}`, description] as const)];
}

/** Whether the attribute becomes `job` or `instance` if it is that of the resource. */
export function isIdentifying(attribute: string): boolean {
  return IDENTIFYING.has(attribute);
}

/** Returns the names that an attribute may get. The first is the usual one. */
export function otlpLabelNames(
  attribute: string,
  others: readonly string[] = [],
): readonly string[] {
  const name = escaped(attribute);
  if (name === 'job' || name === 'instance') return [name, `exported_${name}`];
  const label = IDENTIFYING.get(attribute.replace(/^resource\./, ''));
  if (label === undefined) return [name];
  return others.includes(`resource.${attribute}`) ? [label, name] : [label];
}

function escaped(attribute: string): string {
  return attribute.replace(SEPARATOR, '_').replace(/^(?=\d)/, 'key_');
}

/** Other attributes of the resource remain labels, as if Prometheus promoted all of them. */
export function otlpLabels(attributes: ReadonlyMap<string, string>): Map<string, string> {
  const labels = new Map<string, string>();
  // The resource's attribute has a prefix if the point has one of the same name.
  const identifying = [...IDENTIFYING.keys()].map((name) =>
    attributes.has(`resource.${name}`) ? `resource.${name}` : name,
  );
  const hidden = [...identifying, UNIT_LABEL, MONOTONIC_LABEL];
  for (const [attribute, value] of [...attributes].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (hidden.includes(attribute)) continue;
    const name = escaped(attribute);
    labels.set(name, labels.has(name) ? `${labels.get(name)};${value}` : value);
  }
  if (labels.get(TEMPORALITY_LABEL) === 'cumulative') labels.delete(TEMPORALITY_LABEL);
  const [namespace, service, instance] = identifying.map((name) => attributes.get(name));
  const job = [namespace ?? [], service ?? []].flat().join('/');
  for (const [name, value] of Object.entries({ job, instance })) {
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
