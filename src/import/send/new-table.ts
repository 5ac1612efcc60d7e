/** The statement that creates the table of an import, where CreateTable cannot express it. */

import { quotedName, quotedText } from '../../base/sql-quotes.ts';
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

/** Returns undefined if CreateTable can create the table. Line protocol has no mapping. */
export function createTableStatement(
  { database, table }: TableName,
  mapping: Mapping | undefined,
  options: TableOptions,
): string | undefined {
  const isLookup = mapping !== undefined && mapping.time === undefined;
  const optional = propertiesText(options);
  if (!isLookup && optional === '' && isApiName(table)) return undefined;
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
    ...(optional === '' ? [] : [optional]),
  ];
  const name = `${quotedName(database)}.${quotedName(table)}`;
  return `CREATE TABLE ${name} (${columns.join(', ')}) WITH (${properties.join(', ')})`;
}
