/** An in-memory catalog for tests, with a manual clock. It can be reopened from the same log. */
import { accountOwner } from '../../../src/access/api.ts';
import {
  type Catalog,
  type CatalogMetadata,
  catalogModel,
  createCatalog,
  formatOfRelease,
  type MemberFormats,
} from '../../../src/catalog/api.ts';
import { ManualClock } from '../../../src/host/clock.ts';
import type { EarlierRelease } from '../../../src/host/config/earlier-releases.ts';
import { type GuardedLog, guardOwnLog, openMetadata } from '../../../src/substrate/metadata/api.ts';
import { InMemoryObjects, type Objects } from '../../../src/substrate/objects/api.ts';
import { InMemoryLogs } from '../../../src/substrate/wal/api.ts';
import { FaultyDisk } from '../faults/faulty-disk.ts';

export interface CatalogWorld {
  readonly catalog: Catalog;
  readonly metadata: CatalogMetadata;
  readonly clock: ManualClock;
  /** Makes the catalog allow only what these members support. Without members, it allows all. */
  joinMembers(members: MemberFormats | undefined): void;
  /** Closes the catalog and opens it again from what is durable. */
  reopen(): Promise<CatalogWorld>;
}

/** The account of the catalog. */
export const ACCOUNT = '000000000000';
/** A principal with full access to the account. */
export const OWNER = accountOwner(ACCOUNT);
export const START_MS = 1_700_000_000_123;

export async function newCatalog(
  logs = new InMemoryLogs(),
  objects = new InMemoryObjects(new FaultyDisk()),
): Promise<CatalogWorld> {
  const world = await shareCatalog(
    guardOwnLog(await logs.open('metadata', { writer: 'test' })),
    objects,
  );
  return {
    ...world,
    async reopen() {
      await world.metadata.close();
      return newCatalog(logs, objects);
    },
  };
}

/** Opens a catalog over a log that others may append to. */
export async function shareCatalog(
  log: GuardedLog,
  objects: Objects = new InMemoryObjects(new FaultyDisk()),
): Promise<Omit<CatalogWorld, 'reopen'>> {
  const clock = new ManualClock(START_MS);
  const fail = (error: unknown) => {
    throw error;
  };
  const metadata = await openMetadata({
    log,
    objects,
    model: catalogModel,
    prefix: 'metadata',
    onSnapshotFailed: fail,
    onLost: fail,
  });
  let members: MemberFormats | undefined;
  return {
    catalog: createCatalog({ metadata, clock, accountId: ACCOUNT, members: () => members }),
    metadata,
    clock,
    joinMembers(joined) {
      members = joined;
    },
  };
}

/** Returns members that run an earlier release, or a still older one that has this format. */
export function membersOn(release: EarlierRelease | number, ...names: string[]): MemberFormats {
  const recordsFormat = typeof release === 'number' ? release : formatOfRelease(release);
  const present = names.map((name) => ({ name, recordsFormat }));
  return { self: { name: 'self' }, present, hasHeardAll: true };
}
