/**
 * The timeline to which a server writes: registers it in the repository, marks it as diverged when
 * a restored copy gets its first change, and forks it when another server turns out to write to it.
 */
import type { Random } from '../../host/random.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import { LogTrimmed } from '../../substrate/wal/api.ts';
import type { Identity, IdentityStore } from '../repository/identity.ts';
import { newId } from '../repository/layout.ts';
import { isUserChange } from '../repository/metadata-records.ts';
import type { Segment } from '../repository/segment.ts';
import { markDiverged, registerTimeline } from '../repository/timelines.ts';
import type { ArchiveSource } from './chain-writer.ts';

export interface OwnTimelineDeps extends Pick<ArchiveSource, 'metadataLog' | 'readLog'> {
  readonly identity: Identity;
  readonly identityStore: Pick<IdentityStore, 'write'>;
  readonly random: Random;
}

export class OwnTimeline {
  readonly #deps: OwnTimelineDeps;
  #identity: Identity;
  /** Whether the repository is known to have the mark, or the timeline needs none. */
  #isMarked = false;

  constructor(deps: OwnTimelineDeps) {
    this.#deps = deps;
    this.#identity = deps.identity;
  }

  get identity(): Identity {
    return this.#identity;
  }

  get id(): string {
    return this.#identity.timeline;
  }

  /** Must be called again whenever the repository may have lost files. */
  async register(objects: Objects): Promise<void> {
    const { database, timeline, ancestors, restoredEnds } = this.#identity;
    await registerTimeline(objects, timeline, { database, ancestors, isSnapshot: false });
    this.#isMarked = ancestors.length === 0;
    if (restoredEnds === undefined) await this.#mark(objects);
  }

  /** Continues in a new timeline, which shares the old one's history up to this time. */
  async fork(atMs: number): Promise<void> {
    const { database, timeline, ancestors } = this.#identity;
    const forked = {
      database,
      timeline: newId(this.#deps.random),
      ancestors: [...ancestors, { timeline, atMs }],
    };
    await this.#deps.identityStore.write(forked);
    this.#identity = forked;
  }

  /** Looks for changes in a segment that is about to be stored. */
  async inspectSegment(objects: Objects, { advances, logs }: Segment): Promise<void> {
    if (this.#isMarked) return;
    const { metadataLog } = this.#deps;
    const endOf = (log: string): number => this.#identity.restoredEnds?.[log] ?? 0;
    const hasRows = advances.some(
      ({ log, durable }) => log !== metadataLog && durable > endOf(log),
    );
    if (hasRows || logs.get(metadataLog)?.some(isUserChange)) await this.#mark(objects);
  }

  /** Looks for changes in the metadata records that precede a new chain, and so no segment has. */
  async inspectMetadata(objects: Objects, position: number): Promise<void> {
    const { metadataLog, readLog } = this.#deps;
    const from = this.#identity.restoredEnds?.[metadataLog] ?? 0;
    if (this.#isMarked || from >= position) return;
    try {
      for await (const record of readLog(metadataLog, from)) {
        if (isUserChange(record)) return await this.#mark(objects);
        if (record.index + 1 >= position) return;
      }
    } catch (error) {
      if (!(error instanceof LogTrimmed)) throw error;
      await this.#mark(objects);
    }
  }

  async #mark(objects: Objects): Promise<void> {
    if (!this.#isMarked) await markDiverged(objects, this.id);
    this.#isMarked = true;
  }
}
