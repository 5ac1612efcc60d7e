/**
 * Presents the numeric and boolean measures of a table as metrics:
 *
 *     single measure         its measure name
 *     multi-measure record   measure name, `_` and column, as Telegraf names them for Prometheus
 *     written by OTLP        the name that Prometheus derives from its type and unit
 */
import { type DownsampledField, downsampledColumn } from '../../base/rows/downsampling.ts';
import { MARKER_COLUMNS, measureNameOf, NAME_LABEL } from '../../base/rows/metric-names.ts';
import { metricDescriptions, type TableSchema } from '../../catalog/api.ts';
import { acceptedValues, isPattern, type Matcher, patternSize, valueTest } from '../matchers.ts';
import { describedKinds, otlpMetricName } from './otlp-names.ts';

export interface ValueColumn {
  readonly name: string;
  readonly columnId: number;
  readonly type: 'double' | 'bigint' | 'boolean';
  /** What it adds to the measure name. */
  readonly suffix: string;
  /** In a downsampled view, the columns of the further lanes of its samples. */
  readonly companions?: readonly ValueColumn[];
}

/** The names of the metrics of a measure, by kindOfSeries(). */
export type OtlpNames = ReadonlyMap<string, string>;

export interface StoredMeasure {
  readonly name: string;
  readonly dimensionIds: readonly number[];
  readonly columns: readonly ValueColumn[];
  readonly otlp: OtlpNames | undefined;
  /** The names of its metrics before their suffixes; undefined if only its series tell them. */
  readonly stems: readonly string[] | undefined;
}

const OTLP_SUFFIXES: Readonly<Record<string, readonly string[]>> = {
  histogram: ['_bucket', '_count', '_sum', '_min', '_max'],
  summary: ['', '_count', '_sum'],
};
/** The names that planning tests, times the size of the pattern. The rest is left to the worker. */
const PLANNING_WORK_MAX = 2_000_000;
const NAME_WORK = 40;

const KNOWN = [new WeakMap<TableSchema, TableMetrics>(), new WeakMap<TableSchema, TableMetrics>()];

export class TableMetrics {
  readonly schema: TableSchema;
  readonly measures: readonly StoredMeasure[];
  readonly isTranslated: boolean;
  /** A marker table may have a dimension under a name that its owner has changed since. */
  readonly renamed: ReadonlyMap<string, string> | undefined;
  readonly #owner: TableSchema;
  /** The keys are in the form of measure names. */
  readonly #byStem = new Map<string, StoredMeasure[]>();
  readonly #longestStem: number;

  /**
   * `owner` differs for a marker table, and is empty for a downsampled view. Remote read does not
   * translate the names of OTLP.
   */
  static of(schema: TableSchema, owner = schema, isTranslated = true): TableMetrics {
    const cache = KNOWN[+isTranslated]!;
    const known = cache.get(schema);
    if (known !== undefined && known.#owner === owner) return known;
    return cache.set(schema, new TableMetrics(schema, owner, isTranslated)).get(schema)!;
  }

  private constructor(schema: TableSchema, owner: TableSchema, isTranslated: boolean) {
    this.schema = schema;
    this.isTranslated = isTranslated;
    this.#owner = owner;
    this.renamed = owner === schema || owner.formerNames.size === 0 ? undefined : owner.formerNames;
    const otlpNames = otlpNamesOf(owner);
    const columns = columnsByMeasureType(schema, owner !== schema);
    const nameId = schema.dimensionId(NAME_LABEL) ?? -1;
    this.measures = [...schema.measures].flatMap(([name, { type, dimensionIds }]) => {
      const otlp = otlpNames.get(name);
      const stems = otlp && isTranslated ? [...new Set(otlp.values())] : [name];
      const mayHaveColons = stems[0]!.includes('.') && dimensionIds.includes(nameId);
      const own = columns.get(type);
      if (own === undefined) return [];
      return { name, dimensionIds, otlp, columns: own, stems: mayHaveColons ? undefined : stems };
    });
    for (const measure of this.measures) {
      for (const key of measure.stems?.map(measureNameOf) ?? [measure.name])
        this.#byStem.set(key, [...(this.#byStem.get(key) ?? []), measure]);
    }
    this.#longestStem = [...this.#byStem.keys()].reduce((max, key) => Math.max(max, key.length), 0);
  }

  /** Returns the measures, with only those columns, that may have a metric whose name matches. */
  select(all: readonly Matcher[]): readonly StoredMeasure[] {
    const matchers = all.filter(({ name }) => name === NAME_LABEL);
    const listed = matchers.map(acceptedValues).find((names) => names !== undefined);
    const candidates = listed?.flatMap((name) => this.#named(name)) ?? this.measures;
    const tests = matchers.map(valueTest);
    const sizes = matchers.filter(isPattern).map(({ value }) => patternSize(value));
    const cost = sizes.reduce((sum, size) => sum + size, NAME_WORK);
    let work = 0;
    return [...new Set(candidates)].flatMap((measure) => {
      const { stems } = measure;
      work += cost * measure.columns.length;
      if (stems === undefined || work > PLANNING_WORK_MAX) return measure;
      const columns = measure.columns.filter(({ suffix }) =>
        stems.some((stem) => tests.every((test) => test(stem + suffix))),
      );
      return columns.length === 0 ? [] : { ...measure, columns };
    });
  }

  #named(metric: string): readonly StoredMeasure[] {
    const name = measureNameOf(metric);
    const ends = [...name.slice(0, this.#longestStem).matchAll(/_|$/g)].map(({ index }) => index);
    return ends.flatMap((end) => this.#byStem.get(name.slice(0, end)) ?? []);
  }
}

function columnsByMeasureType(schema: TableSchema, hasMarkers: boolean) {
  const byType = new Map<string, ValueColumn[]>();
  for (const column of schema.columns) {
    if (column.kind !== 'multi' && column.kind !== 'measure_value') continue;
    const { kind, name, type, columnId } = column;
    if (type === 'varchar' || type === 'timestamp') continue;
    const key = kind === 'multi' ? kind : type;
    const suffix = kind === 'multi' && !hasMarkers ? `_${name}` : '';
    if (!byType.has(key)) byType.set(key, []);
    byType.get(key)!.push({ name, columnId, type, suffix });
  }
  return byType;
}

/** Returns the column of a downsampled view that fills the lanes with these fields. */
export function fieldsColumn(
  { columns }: StoredMeasure,
  fields: readonly DownsampledField[],
): ValueColumn {
  const [own, ...companions] = fields.map(
    (field) => columns.find(({ name }) => name === downsampledColumn(field))!,
  );
  return { ...own!, companions };
}

export function storedColumnsOf(column: ValueColumn) {
  return [column, ...(column.companions ?? [])].map(
    ({ columnId, type }) => ({ kind: 'measure', columnId, type }) as const,
  );
}

export function isStaleColumn({ name, suffix }: ValueColumn): boolean {
  return name === MARKER_COLUMNS.stale && suffix === '';
}

function otlpNamesOf(schema: TableSchema): ReadonlyMap<string, OtlpNames> {
  const byMeasure = new Map<string, Map<string, string>>();
  for (const [family, descriptions] of metricDescriptions(schema)) {
    for (const [kind, description] of describedKinds(descriptions)) {
      const name = otlpMetricName(family, description);
      for (const suffix of OTLP_SUFFIXES[description.type] ?? ['', '_exact']) {
        const measure = measureNameOf(family + suffix);
        const names = byMeasure.get(measure) ?? new Map<string, string>();
        if (!names.has(kind)) byMeasure.set(measure, names.set(kind, name + suffix));
      }
    }
  }
  return byMeasure;
}
