/** Deletes a timeline on request, with the objects that no other one needs. */
import type { Clock } from '../../host/clock.ts';
import type { Random } from '../../host/random.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import { removeListings } from '../archive/file-copies.ts';
import { deleteAll, listChains, listKeys } from '../repository/chains.ts';
import {
  bundlesOf,
  checkpointsOf,
  garbageOf,
  progressOf,
  segmentsOf,
  TIMELINES,
  timelineOf,
  verificationsOf,
} from '../repository/layout.ts';
import { Reachability } from './reachability.ts';
import { sweep } from './sweep.ts';

export interface ForgetDeps {
  readonly metadataLog: string;
  readonly clock: Clock;
  readonly random: Random;
}

/** Resolves with the reason if its objects have to stay until a later sweep. */
export async function forgetTimeline(
  objects: Objects,
  timeline: string,
  { metadataLog, clock, random }: ForgetDeps,
): Promise<string | undefined> {
  const reachability = new Reachability(metadataLog);
  const chains = await listChains(objects);
  // What is garbage already may be an upload of an older release, which takes no locks.
  const unrelated = new Set((await reachability.survey(objects, chains)).garbage);
  const own = [...chains.keys()].filter((chain) => timelineOf(chain) === timeline);
  // Checkpoints go first, so that an interruption leaves no restore point that lacks its files.
  const prefixes = [
    ...[checkpointsOf, segmentsOf, bundlesOf, verificationsOf].flatMap((of) => own.map(of)),
    progressOf(timeline),
    garbageOf(timeline),
    `${TIMELINES}${timeline}/`,
  ];
  for (const prefix of prefixes) await deleteAll(objects, await listKeys(objects, prefix));
  await removeListings(objects, timeline);
  // Only files that exist before the sweep's lock are safe to delete without a grace period.
  const mark = async () => await reachability.survey(objects, await listChains(objects));
  const released = new Set((await mark()).garbage.filter((key) => !unrelated.has(key)));
  const isReleased = (key: string): boolean => released.has(key);
  const options = { owner: 'commands', trustedClock: clock, random, mark, isReleased };
  return (await sweep(objects, options)).obstacle;
}
