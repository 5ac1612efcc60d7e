/**
 * The types of stored values. `MULTI` is not one of them, because it is a type of records.
 */
import type { Nanos } from './brand.ts';
export const STORED_TYPES = ['double', 'bigint', 'varchar', 'boolean', 'timestamp'] as const;
export type StoredType = (typeof STORED_TYPES)[number];

/** The type that a measure name gets with its first record in a table, and keeps. */
export type MeasureType = Exclude<StoredType, 'timestamp'> | 'multi';

/** The unbounded time range. */
export const ALL_TIMES = { fromTime: -(2n ** 63n) as Nanos, untilTime: (2n ** 63n) as Nanos };

/** The rows that are needed of a table, as far as indexes can tell without reading them. */
export interface RowBounds {
  /** The range of times is half-open: fromTime ≤ time < untilTime. */
  readonly fromTime: Nanos;
  readonly untilTime: Nanos;
  /** For each dimension id that is given, a row has one of these values. */
  readonly dimensions?: ReadonlyMap<number, readonly string[]>;
  /** If given, a row has one of these measure names. */
  readonly measureNames?: readonly string[];
}
