/**
 * Reads and checks the properties of a table, as written in WITH (…) or SET PROPERTIES.
 *
 *   retention = 30d                     both stores together; the magnetic store gets whole days
 *   memory_retention = '12h'            whole hours
 *   magnetic_retention = INTERVAL '1' YEAR
 *   magnetic_writes = false
 *   partition_key = 'host'              partition_key_required = false
 *   dimensions = ARRAY['host']          primary_key = ARRAY['time', 'id']
 *   time_column = 'day'                 lookup = true
 *   append_only = true                  future_window = 7d
 *   series_per_metric = 10000           series_per_job = 100000
 */

import { ServiceError, validation } from '../../../base/errors.ts';
import {
  MAGNETIC_RETENTION_DAYS_DEFAULT,
  MAGNETIC_RETENTION_DAYS_MAX,
  MEMORY_RETENTION_HOURS_DEFAULT,
  MEMORY_RETENTION_HOURS_MAX,
} from '../../../base/limits/catalog.ts';
import { PROMQL_SERIES_MAX } from '../../../base/limits/promql.ts';
import { FUTURE_DAYS_MAX } from '../../../base/limits/write.ts';
import type { Retention } from '../../../catalog/api.ts';
import { type Expression, type Property, parseExpression } from '../../parse/api.ts';
import { analysisError } from '../errors.ts';
import { intervalLiteral, shortInterval } from '../expressions/literals.ts';

/** Only the properties that the statement names are present. */
export interface TableProperties {
  readonly totalHours?: number;
  readonly memoryHours?: number;
  readonly magneticDays?: number;
  readonly magneticWrites?: boolean;
  readonly partitionKey?: string;
  readonly isPartitionKeyRequired?: boolean;
  readonly dimensions?: readonly string[];
  readonly primaryKey?: readonly string[];
  readonly timeColumn?: string;
  readonly isLookup?: boolean;
  readonly isAppendOnly?: boolean;
  readonly futureHours?: number;
  readonly seriesPerMetric?: number;
  readonly seriesPerJob?: number;
}

const DEFAULT_RETENTION: Retention = {
  memoryHours: MEMORY_RETENTION_HOURS_DEFAULT,
  magneticDays: MAGNETIC_RETENTION_DAYS_DEFAULT,
};

/** Each reader also gives the meaning of DEFAULT. */
const READERS = {
  retention: (property) =>
    property.value === undefined
      ? { magneticDays: MAGNETIC_RETENTION_DAYS_DEFAULT }
      : { totalHours: 24 * countOf(property, DAYS) },
  memory_retention: (property) => ({
    memoryHours: property.value ? countOf(property, HOURS) : MEMORY_RETENTION_HOURS_DEFAULT,
  }),
  magnetic_retention: (property) => ({
    magneticDays: property.value ? countOf(property, DAYS) : MAGNETIC_RETENTION_DAYS_DEFAULT,
  }),
  magnetic_writes: (property) => ({ magneticWrites: flagOf(property) ?? true }),
  partition_key: (property) => {
    const { value } = property;
    if (value === undefined) return {};
    if (value.kind !== 'string-literal') throw invalid(property, "a dimension, such as 'host'");
    return { partitionKey: value.value };
  },
  partition_key_required: (property) => ({ isPartitionKeyRequired: flagOf(property) ?? true }),
  dimensions: (property) => (property.value ? { dimensions: namesOf(property) } : {}),
  primary_key: (property) => (property.value ? { primaryKey: namesOf(property) } : {}),
  time_column: (property) => {
    const { value } = property;
    if (value === undefined) return {};
    if (value.kind !== 'string-literal') throw invalid(property, "a column, such as 'day'");
    return { timeColumn: value.value };
  },
  lookup: (property) => (property.value ? { isLookup: flagOf(property) === true } : {}),
  append_only: (property) => ({ isAppendOnly: flagOf(property) ?? false }),
  future_window: (property) => ({ futureHours: property.value ? countOf(property, AHEAD) : 0 }),
  series_per_metric: (property) => ({ seriesPerMetric: limitOf(property) }),
  series_per_job: (property) => ({ seriesPerJob: limitOf(property) }),
} satisfies Record<string, (property: Property) => TableProperties>;

type PropertyName = keyof typeof READERS;

const ALL = Object.keys(READERS) as readonly PropertyName[];

/** Throws ValidationException, also for a property that is not among `allowed`. */
export function tableProperties(
  properties: readonly Property[],
  allowed: readonly PropertyName[] = ALL,
): TableProperties {
  const seen = new Set<PropertyName>();
  const all: TableProperties = {};
  for (const property of properties) {
    const { at } = property;
    const written = property.name.name.toLowerCase();
    const name = allowed.find((each) => each === written);
    if (name === undefined) {
      const problem = Object.hasOwn(READERS, written) ? 'cannot be set here' : 'does not exist';
      const known = allowed.join(', ');
      throw analysisError(at, `The property '${written}' ${problem}. Use one of: ${known}`);
    }
    if (seen.has(name)) throw analysisError(at, `The property '${name}' is set more than once`);
    seen.add(name);
    if (seen.has('retention') && seen.has('magnetic_retention')) {
      throw analysisError(at, 'Set either retention, which is the total, or magnetic_retention');
    }
    Object.assign(all, READERS[name](property));
  }
  return all;
}

/**
 * Returns the retention of a table that has `current` and gets these properties. A total is rounded
 * up, so that no row expires earlier than requested. Throws ValidationException.
 */
export function retentionOf(properties: TableProperties, current = DEFAULT_RETENTION): Retention {
  const {
    memoryHours = current.memoryHours,
    totalHours = current.totalHours,
    magneticDays,
  } = properties;
  if (magneticDays !== undefined) return { memoryHours, magneticDays, isMagneticDeclared: true };
  if (totalHours === undefined) {
    // A total may have been meant although none is recorded, so it must not shrink.
    const lostHours = current.isMagneticDeclared
      ? 0
      : Math.max(0, current.memoryHours - memoryHours);
    const days = current.magneticDays + Math.ceil(lostHours / 24);
    return { ...current, memoryHours, magneticDays: Math.min(days, MAGNETIC_RETENTION_DAYS_MAX) };
  }
  if (totalHours > memoryHours) {
    return { memoryHours, magneticDays: Math.ceil((totalHours - memoryHours) / 24), totalHours };
  }
  throw validation(
    `retention must be longer than memory_retention, which is ${memoryHours}h. Set both.`,
  );
}

interface Unit {
  readonly hours: number;
  readonly max: number;
  readonly expected: string;
}

const HOURS: Unit = {
  hours: 1,
  max: MEMORY_RETENTION_HOURS_MAX,
  expected: `a whole number of hours from 1h to ${MEMORY_RETENTION_HOURS_MAX}h`,
};
const DAYS: Unit = {
  hours: 24,
  max: MAGNETIC_RETENTION_DAYS_MAX,
  expected: `a whole number of days from 1d to ${MAGNETIC_RETENTION_DAYS_MAX}d`,
};

const AHEAD: Unit = {
  hours: 1,
  max: 24 * FUTURE_DAYS_MAX,
  expected: `a whole number of hours from 1h to ${FUTURE_DAYS_MAX}d`,
};
const HOUR_NANOS = 3_600_000_000_000;
const YEAR_DAYS = 365;

function countOf(property: Property, { hours, max, expected }: Unit): number {
  const count = hoursOf(property.value) / hours;
  if (Number.isInteger(count) && count >= 1 && count <= max) return count;
  throw invalid(property, expected);
}

/** Returns NaN for anything but an interval. Months are rounded up to whole days. */
export function hoursOf(value: Expression | undefined): number {
  const node = value?.kind === 'string-literal' ? intervalIn(value.value) : value;
  if (node?.kind !== 'short-interval-literal' && node?.kind !== 'interval-literal') return NaN;
  const interval = node.kind === 'interval-literal' ? intervalLiteral(node) : shortInterval(node);
  if (interval.kind !== 'literal') return NaN;
  if (typeof interval.value === 'number') return 24 * Math.ceil((interval.value * YEAR_DAYS) / 12);
  return Number(interval.value) / HOUR_NANOS;
}

/** Accepts '30d' and '30 days'. */
function intervalIn(text: string): Expression | undefined {
  try {
    return parseExpression(text.replace(/^(\d+) ?(hour|day|month|year)s?$/i, '$1$2'));
  } catch (error) {
    if (error instanceof ServiceError) return undefined;
    throw error;
  }
}

/** Returns undefined for DEFAULT. */
export function flagOf(property: Property): boolean | undefined {
  const { value } = property;
  if (value === undefined || value.kind === 'boolean-literal') return value?.value;
  throw invalid(property, 'true or false');
}

/** Returns 0 for DEFAULT, which is no limit. */
function limitOf(property: Property): number {
  const { value } = property;
  const limit = value?.kind === 'integer-literal' ? Number(value.text) : 0;
  if (value === undefined || (limit >= 1 && limit <= PROMQL_SERIES_MAX)) return limit;
  throw invalid(property, `a whole number from 1 to ${PROMQL_SERIES_MAX}`);
}

function namesOf(property: Property): readonly string[] {
  const { value } = property;
  const expected = "an array of column names, such as ARRAY['host']";
  if (value?.kind !== 'array') throw invalid(property, expected);
  return value.items.map((item) => {
    if (item.kind !== 'string-literal') throw invalid(property, expected);
    return item.value;
  });
}

function invalid({ name, value, at }: Property, expected: string): ServiceError {
  return analysisError(value?.at ?? at, `The property '${name.name}' must be ${expected}`);
}
