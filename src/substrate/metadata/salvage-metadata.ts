/**
 * Salvages metadata after the log or snapshots were lost and the operator has accepted the loss:
 *
 *   readable records, snapshots ─► salvageMetadata() ─► state ─► restartFromSnapshot()
 *
 * restartFromSnapshot() stores the state as a snapshot and appends its mark to the log. Replay
 * stops at the first gap, so changes after a gap can be recovered only from a snapshot.
 */

import type { LogIndex } from '../../base/brand.ts';
import type { Objects } from '../objects/api.ts';
import { foldOrSkip, type GuardedLog, MetadataDamaged, type MetadataRecord } from './metadata.ts';
import { readSnapshot, type StoredMetadata } from './read-metadata.ts';
import {
  decodeRecord,
  encodeRecord,
  encodeSnapshot,
  isMark,
  snapshotMark,
  snapshotPosition,
} from './record-codec.ts';

export interface LostMetadata<State, Rec extends MetadataRecord>
  extends Omit<StoredMetadata<State, Rec>, 'log'> {
  /** The readable records, keyed by position. */
  readonly records: ReadonlyMap<number, Uint8Array>;
}

export interface SalvagedMetadata<State> {
  readonly state: State;
  /** Position after the last record in the state. */
  readonly position: number;
  /** One past the highest position known to have been used. */
  readonly end: number;
}

/** Returns the newest state that can be restored. */
export async function salvageMetadata<State, Rec extends MetadataRecord>(
  lost: LostMetadata<State, Rec>,
): Promise<SalvagedMetadata<State>> {
  const { records, objects, model, prefix } = lost;
  let end = Math.max(0, ...[...records.keys()].map((position) => position + 1));
  let best = foldFrom(lost, { state: model.initial, position: 0 });
  for await (const key of objects.list(`${prefix}/`)) {
    const position = snapshotPosition(key.slice(prefix.length + 1));
    end = Math.max(end, position + 1);
    if (position < best.position) continue;
    try {
      best = foldFrom(lost, { state: await readSnapshot(lost, { key, position }), position });
    } catch (error) {
      if (!(error instanceof MetadataDamaged)) throw error;
    }
  }
  return { ...best, end };
}

/** Makes the log, which may be empty, continue from this state. */
export async function restartFromSnapshot<State, Rec extends MetadataRecord>(
  log: GuardedLog,
  {
    model,
    prefix,
    objects,
  }: Omit<StoredMetadata<State, Rec>, 'log'> & { readonly objects: Objects },
  state: State,
): Promise<void> {
  let position = log.first;
  for await (const { index } of log.read(log.first)) position = (index + 1) as LogIndex;
  const { name, bytes } = await encodeSnapshot(model.snapshot, state, position);
  const key = `${prefix}/${name}`;
  await objects.putIfAbsent(key, bytes);
  // A conflict means that another process has done the same, or has already moved on.
  await log.appendAt(position, encodeRecord(snapshotMark(key, position)));
}

function foldFrom<State, Rec extends MetadataRecord>(
  { records, model }: LostMetadata<State, Rec>,
  start: { readonly state: State; readonly position: number },
): { readonly state: State; readonly position: number } {
  let { state, position } = start;
  for (;;) {
    const payload = records.get(position);
    if (payload === undefined) return { state, position };
    try {
      const record = decodeRecord<Rec>(payload, position, model.versions);
      if (!isMark(record)) state = foldOrSkip(model, state, record);
    } catch (error) {
      if (!(error instanceof MetadataDamaged)) throw error;
      return { state, position };
    }
    position += 1;
  }
}
