/**
 * Finds the objects and manifests that the restore points of one chain name. A checkpoint starts a
 * *span* of restore points, which ends at the next checkpoint and is identified by its segment:
 *
 *   checkpoint ──── segments ────► checkpoint ──── segments ────►
 *   names its files                also lists what those added     these are read
 *
 * The files of a backup never change, so each is read once, and update() reads only the new ones.
 */
import { nextTurn } from '../../host/timers.ts';
import type { StoredObjects } from '../../substrate/objects/api.ts';
import { BackupDamaged } from '../errors.ts';
import { readCheckpoint, readSegments } from '../repository/chains.ts';
import { type Checkpoint, type CopiedObject, filesOf } from '../repository/checkpoint.ts';
import type { CheckpointName } from '../repository/layout.ts';
import { addedObjects } from '../repository/metadata-records.ts';

export interface NeededFile {
  readonly key: string;
  /** Unknown for a file that came and went between two checkpoints. */
  file: CopiedObject | undefined;
  /** The first and the last span that may need it. */
  first: number;
  last: number;
}

export interface Span extends CheckpointName {
  readonly firstNeeded: number;
}

export class ChainNeeds {
  readonly files = new Map<string, NeededFile>();
  /** The spans whose checkpoints could be read, oldest first. */
  spans: readonly Span[] = [];
  /** The files that could not be read. If there are any, the chain may need more than `files`. */
  readonly unreadable: { readonly reason: string; readonly span: number | undefined }[] = [];
  /** The first segment that has not been accounted for. */
  end = 0;
  readonly #metadataLog: string;

  constructor(metadataLog: string) {
    this.#metadataLog = metadataLog;
  }

  /** Whether update() can build on what has been read, so that only later checkpoints are new. */
  isPrefixOf(checkpoints: readonly CheckpointName[]): boolean {
    const retained = this.spans.filter(({ segment }) => segment >= checkpoints[0]!.segment);
    return (
      this.unreadable.length === 0 &&
      retained.length > 0 &&
      retained.every(({ segment }, at) => segment === checkpoints[at]?.segment)
    );
  }

  /** `checkpoints` are those that the chain retains. There is at least one. */
  async update(objects: StoredObjects, checkpoints: readonly CheckpointName[]): Promise<void> {
    const oldest = checkpoints[0]!.segment;
    this.spans = this.spans.filter(({ segment }) => segment >= oldest);
    for (const { key, last } of this.files.values()) if (last < oldest) this.files.delete(key);
    for (const name of checkpoints.slice(this.spans.length)) {
      const checkpoint = await readCheckpoint(objects, name).catch((error) => this.#note(error));
      if (checkpoint !== undefined) await this.#addCheckpoint(objects, checkpoint);
      await nextTurn();
    }
    await this.#addSegments(objects, Number.POSITIVE_INFINITY);
  }

  async #addCheckpoint(objects: StoredObjects, checkpoint: Checkpoint): Promise<void> {
    const { chain, atMs, segment, firstNeeded, added, addedLater, previous = 0 } = checkpoint;
    const before = this.spans.at(-1)?.segment ?? segment;
    // A checkpoint in between is lost, and with it its list of added objects.
    if (previous > before) await this.#addSegments(objects, segment);
    // Version 0.3.0 lists objects that are newer than the snapshot among the others.
    const isMixed = checkpoint.retentionMs === undefined;
    for (const key of before < segment ? added : []) this.#add(key, before, before);
    for (const key of isMixed ? added : (addedLater ?? [])) this.#add(key, before, segment);
    for (const file of filesOf(checkpoint)) this.#add(file.key, before, segment, file);
    this.spans = [...this.spans, { chain, atMs, segment, firstNeeded }];
    this.end = addedLater === undefined ? firstNeeded : segment;
  }

  async #addSegments(objects: StoredObjects, until: number): Promise<void> {
    const span = this.spans.at(-1);
    if (span === undefined) return;
    try {
      for await (const { number, logs } of readSegments(objects, span.chain, this.end)) {
        if (number >= until) return;
        for (const file of addedObjects(logs.get(this.#metadataLog) ?? [])) {
          const { key, bytes, crc32 } = file;
          this.#add(key, span.segment, span.segment, { key, bytes, crc32 });
        }
        this.end = number + 1;
      }
    } catch (error) {
      this.#note(error, span.segment);
    }
  }

  #add(key: string, first: number, last: number, file?: CopiedObject): void {
    const known = this.files.get(key);
    if (known === undefined) this.files.set(key, { key, file, first, last });
    else {
      known.file ??= file;
      known.last = Math.max(known.last, last);
    }
  }

  #note(error: unknown, span?: number): undefined {
    if (!(error instanceof BackupDamaged)) throw error;
    this.unreadable.push({ reason: error.message, span });
  }
}
