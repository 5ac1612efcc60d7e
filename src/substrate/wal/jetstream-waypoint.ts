/**
 * Finds the position in a lane from which a given entry can be read.
 *
 * Every message contains a waypoint (jetstream-format.ts), which stays usable as long as the lane
 * retains the messages after it. The binary search therefore need not be exact, and stops once few
 * messages would be read unnecessarily.
 */
import { LANE_START, type Waypoint } from './jetstream-format.ts';
import { type LaneView, readMessage, type StoredMessage } from './jetstream-lane.ts';
import { LogTrimmed } from './log.ts';

/**
 * Largest number of messages that are read unnecessarily. A closer search would read about as many.
 */
const SLACK = 8;

/** A waypoint from which the entry `index` is reached. Throws LogTrimmed. */
export async function findWaypoint(lane: LaneView, index: number): Promise<Waypoint> {
  const newest = await lane.newest();
  if (newest === undefined) return LANE_START;
  const { waypoint } = readMessage(lane, newest);
  const { kept } = waypoint;
  if (index < kept) throw new LogTrimmed(`entry ${index} is trimmed away; ${kept} is the oldest`);
  const oldest = await lane.next(1);
  if (oldest === undefined) return LANE_START;

  const isUsable = (candidate: Waypoint) =>
    candidate.index <= index && candidate.position >= oldest.position - 1;
  if (isUsable(waypoint)) return waypoint;
  const first = await findFirst(lane, oldest, isUsable);
  if (first === undefined) throw new LogTrimmed(`entry ${index} is trimmed away`);

  let { best, position: low } = first;
  let high = newest.position;
  while (high - low > SLACK) {
    const middle = await lane.next(Math.floor((low + high) / 2));
    if (middle === undefined || middle.position >= high) break;
    const candidate = readMessage(lane, middle).waypoint;
    if (isUsable(candidate)) {
      best = candidate;
      low = middle.position;
    } else {
      high = middle.position;
    }
  }
  return best;
}

/** After a truncation, the oldest messages may still hold waypoints into the removed range. */
async function findFirst(
  lane: LaneView,
  oldest: StoredMessage,
  isUsable: (candidate: Waypoint) => boolean,
): Promise<{ best: Waypoint; position: number } | undefined> {
  if (oldest.position === 1) return { best: LANE_START, position: 1 };
  let found: StoredMessage | undefined = oldest;
  while (found !== undefined) {
    const best = readMessage(lane, found).waypoint;
    if (isUsable(best)) return { best, position: found.position };
    found = await lane.next(found.position + 1);
  }
  return undefined;
}
