/**
 * The reasons for which records are rejected, in Timestream's own words where these are known. The
 * other records of the request are stored.
 */
import { assertNever } from '../base/assert.ts';
import { MEASURE_VALUE_BYTES_MAX, ROW_BYTES_MAX, STRING_BYTES_MAX } from '../base/limits/write.ts';
import { quotedName } from '../base/text/sql-quotes.ts';
import type { SchemaError, TableEntry } from '../catalog/api.ts';
import { versionReason } from '../magnetic/api.ts';
import type { RejectedRow } from '../memory/api.ts';

/** Kinds of rejection, which metrics distinguish. */
export type RejectionKind = 'limit' | 'partition-key' | 'type-conflict' | 'time' | 'version';

export interface Rejection {
  readonly kind: RejectionKind;
  readonly reason: string;
  readonly existingVersion?: bigint;
  /** Present if the record would exceed the table's series_per_metric or series_per_job. */
  readonly isSeriesLimit?: true;
}

export function seriesTooLarge(bytesMax: number): Rejection {
  const reason = `The names and values of the dimensions of a record must not exceed ${bytesMax} bytes in total.`;
  return { kind: 'limit', reason };
}

export const VALUES_TOO_LARGE: Rejection = {
  kind: 'limit',
  reason:
    'The measure values of a multi-measure record must not exceed ' +
    `${MEASURE_VALUE_BYTES_MAX} bytes in total.`,
};

export const STRING_TOO_LONG: Rejection = {
  kind: 'limit',
  reason: `A varchar value must be at most ${STRING_BYTES_MAX} bytes of UTF-8.`,
};

export const ROW_TOO_LARGE: Rejection = {
  kind: 'limit',
  reason: `The measures of a row must not exceed ${ROW_BYTES_MAX} bytes in total.`,
};

export function awaitsUpgrade(rule: string): Rejection {
  const until = 'until all members run this version without --compatible-with';
  return { kind: 'limit', reason: `${rule} That applies ${until}.` };
}

export function missingPartitionKey(dimension: string): Rejection {
  return {
    kind: 'partition-key',
    reason: `The record is missing the required partition key dimension ${dimension}.`,
  };
}

export function outsideWindow(
  startMs: number,
  endMs: number,
  what: 'memory store' | 'data ingestion window',
): Rejection {
  const [start, end] = [startMs, endMs].map((ms) => new Date(ms).toISOString());
  return {
    kind: 'time',
    reason: `The record timestamp is outside the time range [${start}, ${end}) of the ${what}.`,
  };
}

/** The service leaves out the range in reports of batch loads, so that one reason covers all lines. */
export const OUTSIDE_ANY_WINDOW: Rejection = {
  kind: 'time',
  reason: 'The record timestamp is outside the time range of the data ingestion window.',
};

export function versionRejection({
  version,
  existingVersion,
}: Pick<RejectedRow, 'version' | 'existingVersion'>): Rejection {
  return { kind: 'version', reason: versionReason(version, existingVersion), existingVersion };
}

export const DELETED_MEANWHILE: Rejection = {
  kind: 'version',
  reason:
    'The record equals a deleted row, and is in a retry of a request that may have been stored ' +
    'before the DELETE. To store it again, send it in a new request.',
};

/** Adds the statement that frees a name, because a name keeps its type when its rows are gone. */
export function schemaRejectionIn(table: TableEntry, error: SchemaError): Rejection {
  const rejection = schemaRejection(error);
  const isAttribute =
    error.kind === 'attribute-type-conflict' ||
    (error.kind === 'name-conflict' &&
      table.schema.columns.some(({ kind, name }) => kind === 'multi' && name === error.name));
  if (!isAttribute && error.kind !== 'measure-type-conflict') return rejection;
  const alter = `ALTER TABLE ${quotedName(table.database)}.${quotedName(table.name)} DROP`;
  const advice = isAttribute
    ? `If the column has no values that you need, ${alter} COLUMN`
    : `If the measure has no rows, ${alter} MEASURE`;
  const reason = `${rejection.reason} ${advice} ${quotedName(error.name)} frees the name.`;
  return { ...rejection, reason };
}

export function schemaRejection(error: SchemaError): Rejection {
  switch (error.kind) {
    case 'measure-type-conflict':
      return typeConflict('Measure name', error);
    case 'attribute-type-conflict':
      return typeConflict('Multi-measure attribute name', error);
    case 'name-conflict':
      return {
        kind: 'type-conflict',
        reason:
          `The name ${error.name} cannot be used both for a dimension and for a ` +
          'multi-measure attribute of one table.',
      };
    case 'time-name':
      return { kind: 'type-conflict', reason: `${error.name} is the table's time column.` };
    case 'repeated-column':
      return {
        kind: 'type-conflict',
        reason:
          `The record has ${error.former} and ${error.name}, which are one column since ` +
          `${error.former} was renamed.`,
      };
    case 'second-measure-name':
      return {
        kind: 'limit',
        reason:
          `The table has a primary key, so its rows need the measure name '${error.existing}'. ` +
          `Under '${error.name}', a key could be stored a second time.`,
      };
    case 'too-many':
      return {
        kind: 'limit',
        reason: `The record would exceed the limit of ${error.max} ${error.what} of its table.`,
      };
    default:
      return assertNever(error, 'schema fault');
  }
}

function typeConflict(
  what: string,
  error: { readonly name: string; readonly existing: string; readonly requested: string },
): Rejection {
  return {
    kind: 'type-conflict',
    reason:
      `${what} ${error.name} already exists with type ${error.existing.toUpperCase()}; ` +
      `cannot write type ${error.requested.toUpperCase()}.`,
  };
}
