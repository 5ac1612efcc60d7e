/**
 * The type, unit and help of a table's metrics. They are stored as comments of its schema, under
 * names that no column can have, so they follow the table through renames and backups.
 */
import {
  METRIC_DESCRIPTIONS_MAX,
  METRIC_HELP_CHARS_MAX,
  METRIC_METADATA_CHARS_MAX,
} from '../../base/limits/promql.ts';
import type { TableSchema } from './table-schema.ts';

export interface MetricDescription {
  /** One of Prometheus's types, such as `counter`. */
  readonly type: string;
  readonly unit: string;
  readonly help: string;
  readonly isOtlp?: true;
  /** Present for a cumulative sum of OTLP that is no counter. */
  readonly isCumulative?: true;
}

export type DescribedMetric = readonly [name: string, description: MetricDescription];

const PREFIX = 'ts:metric:';
/** More descriptions are divided among several records of the metadata log. */
const RECORD_CHARS_MAX = 64 * 1024;

interface Parsed {
  readonly metrics: ReadonlyMap<string, readonly MetricDescription[]>;
  readonly chars: number;
}

const PARSED = new WeakMap<object, Parsed>();

function parsed({ comments }: TableSchema): Parsed {
  let known = PARSED.get(comments);
  if (known === undefined) {
    const own = [...comments].filter(([name]) => name.startsWith(PREFIX));
    known = {
      metrics: new Map(own.map(([name, text]) => [name.slice(PREFIX.length), JSON.parse(text)])),
      chars: own.reduce((sum, [name, text]) => sum + name.length + text.length, 0),
    };
    PARSED.set(comments, known);
  }
  return known;
}

/** A metric has several descriptions if its senders disagree. */
export function metricDescriptions(schema: TableSchema): Parsed['metrics'] {
  return parsed(schema).metrics;
}

/** Returns the comments that add the first of the descriptions that the schema lacks. */
export function descriptionComments(
  schema: TableSchema,
  described: Iterable<DescribedMetric>,
): readonly (readonly [string, string])[] {
  const { metrics, chars } = parsed(schema);
  const changed = new Map<string, readonly MetricDescription[]>();
  let room = Math.min(RECORD_CHARS_MAX, METRIC_METADATA_CHARS_MAX - chars);
  for (const [name, sent] of described) {
    const known = changed.get(name) ?? metrics.get(name) ?? [];
    // Half of the space is kept for types and units, which determine the names of OTLP metrics.
    const hasHelp =
      chars < METRIC_METADATA_CHARS_MAX / 2 && known.length < METRIC_DESCRIPTIONS_MAX / 2;
    const added = { ...sent, help: hasHelp ? sent.help.slice(0, METRIC_HELP_CHARS_MAX) : '' };
    if (known.length === METRIC_DESCRIPTIONS_MAX || known.some((one) => covers(one, added)))
      continue;
    room -= JSON.stringify([PREFIX, name, ...known, added]).length;
    if (room < 0) break;
    changed.set(name, [...known, added]);
  }
  return [...changed].map(([name, all]) => [PREFIX + name, JSON.stringify(all)]);
}

function covers(
  known: MetricDescription,
  { type, unit, help, isOtlp, isCumulative }: MetricDescription,
): boolean {
  const isSameKind = known.type === type && known.unit === unit && known.isOtlp === isOtlp;
  return isSameKind && known.isCumulative === isCumulative && (help === '' || known.help === help);
}
