/** The statement that creates the table of an import, where CreateTable cannot express it. */

import {
  MAGNETIC_RETENTION_DAYS_DEFAULT,
  MEMORY_RETENTION_HOURS_DEFAULT,
} from '../../base/limits/catalog.ts';
import { quotedName, quotedText } from '../../base/text/sql-quotes.ts';
import { type Mapping, SINGLE_MEASURE } from '../infer/mapping.ts';

interface TableName {
  readonly database: string;
  readonly table: string;
}

export interface TableOptions {
  readonly appendOnly?: boolean | undefined;
  /** A period, such as `7d`. */
  readonly futureWindow?: string | undefined;
}

/** Whether CreateDatabase and CreateTable accept the name. */
export function isApiName(name: string): boolean {
  return /^[\w.-]{3,}$/.test(name);
}

export function propertiesText({ appendOnly, futureWindow }: TableOptions): string {
  return [
    ...(appendOnly ? ['append_only = true'] : []),
    ...(futureWindow === undefined ? [] : [`future_window = ${quotedText(futureWindow)}`]),
  ].join(', ');
}

/** A guess must not make rows expire, so it overrides the retention of the database. */
export function retentionFor(mapping: Mapping | undefined) {
  if (!mapping?.time?.isGuessed) return undefined;
  return {
    MemoryStoreRetentionPeriodInHours: MEMORY_RETENTION_HOURS_DEFAULT,
    MagneticStoreRetentionPeriodInDays: MAGNETIC_RETENTION_DAYS_DEFAULT,
  };
}

/** Returns undefined if CreateTable can create the table. Line protocol has no mapping. */
export function createTableStatement(
  { database, table }: TableName,
  mapping: Mapping | undefined,
  options: TableOptions,
): string | undefined {
  const isLookup = mapping !== undefined && mapping.time === undefined;
  const optional = propertiesText(options);
  if (!isLookup && optional === '' && isApiName(table)) return undefined;
  const days = retentionFor(mapping)?.MagneticStoreRetentionPeriodInDays;
  const dimensions = Object.keys(mapping?.dimensions ?? {});
  const columns = [
    ...(isLookup ? [] : ['time timestamp']),
    ...dimensions.map((name) => `${quotedName(name)} varchar`),
    ...Object.entries(mapping?.measures ?? {})
      .filter(([name]) => !name.startsWith(SINGLE_MEASURE))
      .map(([name, { type }]) => `${quotedName(name)} ${type}`),
  ];
  const role = isLookup && dimensions.length > 0 ? 'primary_key' : 'dimensions';
  const properties = [
    `${role} = ARRAY[${dimensions.map(quotedText).join(', ')}]`,
    `lookup = ${isLookup}`,
    ...(days === undefined ? [] : [`magnetic_retention = ${days}d`]),
    ...(optional === '' ? [] : [optional]),
  ];
  const name = `${quotedName(database)}.${quotedName(table)}`;
  return `CREATE TABLE ${name} (${columns.join(', ')}) WITH (${properties.join(', ')})`;
}
