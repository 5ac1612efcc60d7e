/** Runs a seal job, and puts the files that it has written into the magnetic store. */

import { allEnded } from '../../base/concurrency/all-ended.ts';
import { Semaphore } from '../../base/concurrency/semaphore.ts';
import { OBJECT_UPLOADS_AT_ONCE_MAX } from '../../base/limits/store.ts';
import type { TableEntry } from '../../catalog/api.ts';
import type { MagneticStore, ObjectHold } from '../../magnetic/api.ts';
import { rowKeyParts } from '../../magnetic/api.ts';
import type { ObjectCache } from '../../scan/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import type { CrashPoint, ReachCrashPoint } from '../crash-points.ts';
import type { SealJob, SealResult, WrittenFile } from '../seal/seal-protocol.ts';
import type { Sealer } from '../seal/sealer.ts';

export interface WritingDeps {
  readonly magnetic: MagneticStore;
  readonly sealer: Sealer;
  /** Receives newly written objects, so that the first queries find them cached. */
  readonly objectCache?:
    | Pick<ObjectCache, 'take' | 'has' | 'forget' | 'objectBytesMax'>
    | undefined;
  readonly reached: ReachCrashPoint;
}

/** The objects that a seal job has stored. */
export interface PutObjects {
  readonly added: readonly TileObject[];
  /** Objects with rows that loads have replaced. */
  readonly displaced: readonly TileObject[];
}

/** Runs a seal job. `use` receives the new objects while the staging files still exist. */
export async function writeObjects(
  deps: WritingDeps,
  work: {
    readonly table: Pick<TableEntry, 'id'>;
    readonly objects: readonly TileObject[];
    readonly held: ObjectHold;
    /** Undefined if there are no rows to write. */
    readonly job: SealJob | undefined;
  },
  points: readonly [written: CrashPoint, put: CrashPoint],
  use: (put: PutObjects, result: SealResult | undefined) => Promise<void> | void,
): Promise<void> {
  const { magnetic, reached, objectCache, sealer } = deps;
  const { table, objects, held, job } = work;
  const bytesMax = objectCache?.objectBytesMax ?? 0;
  // The objects of a large fleet are read through their series indexes, or by column.
  const decoded =
    bytesMax > 0 && job?.slots === undefined ? { table: table.id, bytesMax } : undefined;
  // Verify the inputs first, or a corrupt row would be rewritten with a valid checksum.
  const forceVerify = job?.loaded === undefined;
  const hasNewRows = job && (job.generations.length > 0 || job.loaded !== undefined);
  const parts = hasNewRows ? rowKeyParts(job.layout) : undefined;
  const files = held.read(
    objects.map((object) => ({ object, parts })),
    { forceVerify },
  );
  const { pinObject } = files;
  try {
    await files.fetch?.();
    const result = job && (await sealer.seal({ ...job, ...(decoded && { decoded }) }, pinObject));
    reached(points[0]);
    const { written = [], displaced = [] } = result ?? {};
    const put = await putAll(deps, table, [...written, ...displaced]);
    reached(points[1]);
    await use(
      { added: put.slice(0, written.length), displaced: put.slice(written.length) },
      result,
    );
  } finally {
    const staging = [job?.staging ?? [], ...(job?.displaced?.staging ?? [])].flat();
    for (const staged of staging) await magnetic.discard(staged);
    files.release();
  }
}

async function putAll(
  deps: WritingDeps,
  table: Pick<TableEntry, 'id'>,
  written: SealResult['written'],
): Promise<TileObject[]> {
  const { magnetic, reached, objectCache } = deps;
  const uploads = new Semaphore(OBJECT_UPLOADS_AT_ONCE_MAX);
  const put: TileObject[] = [];
  let hasFailed = false;
  const putOne = async ({ staged, summary, decoded, ...contents }: WrittenFile) => {
    const object = { ...contents, ...(await magnetic.putObject(table.id, staged, summary)) };
    put.push(object);
    if (decoded !== undefined) await objectCache?.take(magnetic.path(object.key), decoded);
    reached('seal: put one');
    return object;
  };
  const putUnlessFailed = async (file: WrittenFile): Promise<TileObject | []> => {
    try {
      return hasFailed ? [] : await putOne(file);
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  };
  try {
    return (await allEnded(written.map((file) => uploads.run(() => putUnlessFailed(file))))).flat();
  } catch (error) {
    retireObjects(deps, put);
    throw error;
  }
}

/** Retires objects that no tile references. */
export function retireObjects(deps: WritingDeps, objects: readonly TileObject[]): void {
  const { magnetic, objectCache } = deps;
  const keys = objects.map(({ key }) => key);
  objectCache?.forget(keys.map((key) => magnetic.path(key)));
  magnetic.retire(keys);
}
