/**
 * Determines the times from which an expiry deletes rows. The metadata has only the first and the
 * last time of an object, so the object is read if a bin of a materialized view fits in between.
 * A small object is likely to have gaps, so it is also read for the sake of future views.
 */

import { ServiceError } from '../../base/errors.ts';
import { EXPIRED_RANGES_MAX } from '../../base/limits/views.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import { allViewsOf, type Catalog, shortestBinMs, type TableEntry } from '../../catalog/api.ts';
import { type ObjectHold, type ObjectPin, objectTimes, relationParts } from '../../magnetic/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import type { WritingDeps } from '../objects/write-objects.ts';
import { timesBefore } from '../policy/tile-policy.ts';

type Deps = Pick<WritingDeps, 'magnetic' | 'sealer'> & {
  readonly catalog: Pick<Catalog, 'state'>;
};

const SMALL_ROWS_MAX = 100_000;
const FUTURE_BIN_MS = 3_600_000;

/** Returns ranges that contain all rows of the object before this time. */
export async function expiredTimes(
  { catalog, magnetic, sealer }: Deps,
  { table, held }: { readonly table: TableEntry; readonly held: ObjectHold },
  object: TileObject,
  before = object.maxTime + 1n,
): Promise<readonly MsRange[]> {
  const span = timesBefore(object, before);
  const views = allViewsOf(catalog.state, table);
  const gapMs = Math.min(
    object.rows <= SMALL_ROWS_MAX ? FUTURE_BIN_MS : Infinity,
    ...views.map(shortestBinMs),
  );
  const select = sealer.select?.bind(sealer);
  if (select === undefined || span[1] - span[0] <= gapMs) return [span];
  let pin: ObjectPin | undefined;
  try {
    const parts = relationParts(object, { columns: [{ kind: 'time' }] });
    pin = held.pinParts([{ object, parts }], { forceVerify: true });
    await pin.fetch?.();
    const request = { before, gapMs, rangesMax: EXPIRED_RANGES_MAX };
    return await objectTimes(select, magnetic.readable(object), request);
  } catch (error) {
    // An object that is damaged or missing must expire too. After an outage, the task is retried.
    if (error instanceof ServiceError && error.name === 'QueryExecutionException') return [span];
    throw error;
  } finally {
    pin?.release();
  }
}
