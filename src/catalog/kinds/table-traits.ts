/**
 * The ways in which a table can differ from one of Timestream. Storage knows none of them: they
 * decide how rows are admitted, and how stored columns are shown
 * (docs/decisions/0045-table-traits.md). This is how a kind is declared and stored. What follows
 * from it is in table-kind.ts.
 */

import { FUTURE_DAYS_MAX } from '../../base/limits/write.ts';

export interface TableTraits {
  /** Rows with the same dimensions, measure name and time are all kept. */
  readonly isAppendOnly?: boolean;
  /** All rows have one time and one measure name, and queries see neither. */
  readonly isLookup?: boolean;
  /** Every row has exactly the table's dimensions, because they were declared as its key. */
  readonly hasKey?: boolean;
  /** The name of the time column, if it is not `time`. */
  readonly timeName?: string;
  /** The dimensions, by id, whose values are the canonical text of another type. */
  readonly keyTypes?: readonly (readonly [dimensionId: number, type: KeyType])[];
  /** How far rows may lie ahead of the clock. With 0, that is FUTURE_WINDOW_MS. */
  readonly futureHours?: number;
  /** Limits on the active series of one measure name, and of one job (ingest/series-limits.ts). */
  readonly seriesPerMetric?: number;
  readonly seriesPerJob?: number;
}

const KEY_TYPES = ['bigint', 'boolean', 'timestamp'] as const;
export type KeyType = (typeof KEY_TYPES)[number];

/** Validates the traits in a schema that a client has sent. */
export function hasValidTraits({ traits }: { readonly traits?: unknown }): boolean {
  const { timeName = '', keyTypes = [], futureHours = 0, ...others } = Object(traits);
  const { seriesPerMetric = 0, seriesPerJob = 0, ...flags } = others;
  return (
    [seriesPerMetric, seriesPerJob].every((limit) => Number.isInteger(limit) && limit >= 0) &&
    typeof timeName === 'string' &&
    Array.isArray(keyTypes) &&
    keyTypes.every((pair) => Array.isArray(pair) && KEY_TYPES.includes(pair[1])) &&
    Number.isInteger(futureHours) &&
    futureHours >= 0 &&
    futureHours <= 24 * FUTURE_DAYS_MAX &&
    Object.values(flags).every((flag) => typeof flag === 'boolean')
  );
}
