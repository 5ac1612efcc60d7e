/**
 * Ends the stripes of a table (tiles/stripes.ts) when its rate of writes has fallen. Each stripe has
 * its own owner, and they need not talk to each other:
 *
 *   1. cut    the owner of a slow stripe cuts it an hour ahead, where no row has arrived yet
 *   2. seal   the tile above that cut loses its empty generation
 *   3. unite  whoever finds all last tiles without generations ends the stripes
 *
 * If one stripe is still busy, writes reach the others' last tiles after the hour, and they try again.
 */
import type { GenerationId, Nanos, TileId } from '../../base/brand.ts';
import { earliestEndOf, generationsOf, storedIn, type Tile } from '../../tiles/api.ts';
import type { TileSettings } from './tile-settings.ts';
import { nanosOf } from './tile-times.ts';

export interface StripeFacts {
  readonly now: Nanos;
  readonly settings: TileSettings;
  usageOf(generation: GenerationId): { readonly rows: number };
  /** Returns the generation's ingest rate in rows per second. */
  rateOf(generation: GenerationId): number;
  /** Returns the next tile in space, if the union of both is a rectangle. */
  neighbourBeside?(tile: TileId): Tile | undefined;
  /** See tiles/stripes.ts. It is absent while some members cannot end stripes. */
  readonly stripesBeside?: ((tile: TileId) => readonly (Tile | undefined)[]) | undefined;
}

/** The owners have this many times `lateAgeMs` to take their steps, each of which waits for one. */
const AHEAD_AGES = 6;
/** Together the stripes must get less than this share of the rate at which a tile is divided. */
const SLOW_SHARE = 1 / 2;

/** Picks step 1 or 2 for a tile whose generation is old enough for its rate to be known. */
export function slowStripeTask(tile: Tile, active: GenerationId, facts: StripeFacts) {
  const count = facts.stripesBeside?.(tile.id).length ?? 0;
  if (count === 0) return undefined;
  if (facts.usageOf(active).rows === 0) return { kind: 'seal', why: 'late' } as const;
  if (facts.rateOf(active) * count >= facts.settings.rowsPerSecondMax * SLOW_SHARE)
    return undefined;
  return { kind: 'cut', parts: 1, notBefore: (facts.now + aheadOf(facts)) as Nanos } as const;
}

/** Picks step 3 for a tile without generations. Stripes whose rows have all expired are merged. */
export function coldStripeTask(tile: Tile, facts: StripeFacts) {
  const at = earliestEndOf(facts.stripesBeside?.(tile.id) ?? []);
  // Above rows that lie far in the future, one tile would be of no use.
  if (at !== undefined && at <= facts.now + 2n * aheadOf(facts)) return { kind: 'unite' } as const;
  const next = isEmpty(tile) ? facts.neighbourBeside?.(tile.id) : undefined;
  return next && isEmpty(next) ? ({ kind: 'merge', above: next.id } as const) : undefined;
}

function aheadOf({ settings }: StripeFacts): bigint {
  return nanosOf(AHEAD_AGES * settings.lateAgeMs);
}

function isEmpty(tile: Tile): boolean {
  return generationsOf(tile).length + storedIn(tile).length === 0;
}
