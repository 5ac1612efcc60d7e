/**
 * Deletes the objects and segments that no restore point reaches (reachability.ts). No other code
 * deletes an object of a backup, except to replace a damaged one.
 *
 *   one sweep     lists the garbage in garbage/<owner>/<time>
 *   a later one   deletes what is on that list and still garbage, once the grace period is over
 *
 * The grace period lets a running restore finish, and an operator put back a file that was moved by
 * mistake. Each timeline keeps its own list, so no process judges by the clock of another.
 * backup/repository/locks.ts protects the files that writers are about to refer to.
 */
import { BACKUP_GRACE_MS } from '../../base/limits/backup.ts';
import { OBJECT_DELETIONS_AT_ONCE_MAX } from '../../base/limits/store.ts';
import type { Clock } from '../../host/clock.ts';
import type { Random } from '../../host/random.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import { ifDamaged } from '../errors.ts';
import { deleteAll, listKeys } from '../repository/chains.ts';
import { pack, unpack } from '../repository/envelope.ts';
import { arrayOf, aString } from '../repository/json-shape.ts';
import { garbageKey, garbageOf, LOCKS, UPLOAD_LOCKS } from '../repository/layout.ts';
import { withSweepLock } from '../repository/locks.ts';
import type { Survey } from './reachability.ts';

export interface SweepOptions {
  /** The timeline of a server, or a name that commands share. */
  readonly owner: string;
  readonly trustedClock: Clock;
  readonly random: Random;
  /** Lists the restore points and surveys them. It is called once writers can see the sweep. */
  readonly mark: () => Promise<Survey>;
  /** Whether a file may be deleted without a grace period. */
  readonly isReleased?: (key: string) => boolean;
}

export interface SweepOutcome extends Survey {
  /** Why garbage that was due has stayed. */
  readonly obstacle: string | undefined;
}

export function sweep(objects: Objects, options: SweepOptions): Promise<SweepOutcome> {
  const { owner, trustedClock, mark, isReleased } = options;
  return withSweepLock(objects, options, async (isHeld) => {
    const lists = await listKeys(objects, garbageOf(owner));
    const listedMs = Number(lists.at(-1)?.slice(garbageOf(owner).length));
    // Trusted time may jump forward to the system clock, which must not shorten the grace period.
    const clockMs = trustedClock.nowMs() + (trustedClock.skewMs?.() ?? 0);
    const isDue = listedMs + BACKUP_GRACE_MS <= trustedClock.nowMs();
    const due = new Set(isDue ? await readList(objects, lists.at(-1)!) : []);

    const found = await listKeys(objects, LOCKS);
    await deleteAll(
      objects,
      found.filter((key) => due.has(key)),
    );
    const locks = found.filter((key) => !due.has(key));
    const survey = await mark();
    if (survey.unreadable.length > 0) return { ...survey, obstacle: survey.unreadable[0] };

    const doomed = survey.garbage.filter((key) => due.has(key) || isReleased?.(key));
    const isUploading = locks.some((key) => key.startsWith(UPLOAD_LOCKS));
    const deleted = isUploading ? new Set() : await deleteWhile(objects, doomed, isHeld);
    // A list from the future was written with a wrong clock, and would never become due.
    const isWaiting = !isDue && listedMs <= clockMs;
    if (!isWaiting) {
      await deleteAll(objects, lists);
      const left = [...locks, ...survey.garbage.filter((key) => !deleted.has(key))];
      await objects.putIfAbsent(garbageKey(owner, clockMs), await pack('garbage', left, []));
    }
    const obstacle = deleted.size < doomed.length ? 'another process is uploading' : undefined;
    return { ...survey, obstacle };
  });
}

async function deleteWhile(
  objects: Objects,
  keys: readonly string[],
  isHeld: () => Promise<boolean>,
): Promise<ReadonlySet<string>> {
  let count = 0;
  for (; count < keys.length && (await isHeld()); count += OBJECT_DELETIONS_AT_ONCE_MAX) {
    await deleteAll(objects, keys.slice(count, count + OBJECT_DELETIONS_AT_ONCE_MAX));
  }
  return new Set(keys.slice(0, count));
}

/** If the list is damaged, its files get another grace period. */
async function readList(objects: Objects, key: string): Promise<readonly string[]> {
  const read = async () => {
    const packed = await objects.get(key);
    return packed && ((await unpack('garbage', key, packed, arrayOf(aString))).header as string[]);
  };
  return (await read().catch(ifDamaged)) ?? [];
}
