/** Reads a sample of a server's backup back, and repairs the copies of objects. */
import { BACKUP_VERIFIED_SEGMENTS } from '../../base/limits/backup.ts';
import type { StoredFiles } from '../../catalog/api.ts';
import type { StoredObjects } from '../../substrate/objects/api.ts';
import type { ObjectCopies } from '../archive/object-copies.ts';
import { BackupDamaged } from '../errors.ts';
import { listKeys, missingSegments, readCheckpoint, readSegments } from '../repository/chains.ts';
import {
  bundlesOf,
  type CheckpointName,
  firstInNextDirectory,
  segmentDirectory,
  segmentKey,
  verificationKey,
  verificationsOf,
} from '../repository/layout.ts';
import type { Repository } from '../repository/repository.ts';

export interface VerificationOptions {
  /** The chain's newest checkpoint. */
  readonly checkpoint: CheckpointName;
  /** The objects that the tiles have now. */
  readonly objects: StoredFiles;
  readonly copies: ObjectCopies;
  readonly nowMs: number;
}

/**
 * Resolves with the number of objects that had to be copied again. Segments and checkpoints cannot
 * be repaired, so for these it throws BackupDamaged.
 */
export async function verifyChain(
  repository: Repository,
  { checkpoint, objects, copies, nowMs }: VerificationOptions,
): Promise<number> {
  const { objects: files, hasLeftovers } = repository;
  const { chain, firstNeeded, segment: segments } = await readCheckpoint(files, checkpoint);
  await requireSegments(files, chain, firstNeeded, segments);
  const sampleFrom = Math.max(firstNeeded, segments - BACKUP_VERIFIED_SEGMENTS);
  for await (const { number } of readSegments(files, chain, sampleFrom)) {
    if (number + 1 >= segments) break;
  }
  const missing = await copies.copyMissing(repository, objects);
  const damaged = await copies.verify(repository, objects, { readsAll: hasLeftovers });
  const earlier = await listKeys(files, verificationsOf(chain));
  const key = verificationKey(chain, nowMs);
  await files.putIfAbsent(key, new Uint8Array(0));
  for (const other of earlier) if (other !== key) await files.delete(other);
  return missing + damaged;
}

/** Checks by their names alone that all segments in a range exist. Throws BackupDamaged. */
export async function requireSegments(
  files: StoredObjects,
  chain: string,
  from: number,
  until: number,
): Promise<void> {
  const keys: string[] = [];
  for (let number = from; number < until; number = firstInNextDirectory(number)) {
    keys.push(...(await listKeys(files, segmentDirectory(chain, number))));
  }
  // In this order, a segment that is bundled meanwhile is listed at least once.
  const all = [...keys, ...(await listKeys(files, bundlesOf(chain)))];
  const missing = missingSegments(all, chain)(from, until);
  if (missing !== undefined) throw new BackupDamaged(`${segmentKey(chain, missing)} is missing`);
}
