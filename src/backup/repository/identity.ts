/**
 * The identity of a data directory or cluster, which decides the repository that it may write to.
 * It is kept in the directory, or in the cluster's bucket:
 *
 *   backup/server        the id of the timeline; for an original it is also the id of the database
 *   backup/origin.json   exists in a restored copy, and takes precedence
 */
import { assert } from '../../base/assert.ts';
import {
  type Disk,
  ifMissing,
  makeDurableDirectory,
  readWhole,
  replaceWhole,
} from '../../host/files/disk.ts';
import type { Random } from '../../host/random.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import { BackupDamaged } from '../errors.ts';
import { newId } from './layout.ts';

/** A point in the history of a database. */
export interface TimelinePoint {
  readonly timeline: string;
  readonly atMs: number;
}

// @format backup-identity
export interface Identity {
  /** The same in all copies that descend from one original. */
  readonly database: string;
  readonly timeline: string;
  /** The points at which the history was forked, oldest first. The last one is in the parent. */
  readonly ancestors: readonly TimelinePoint[];
  /** The end of each log right after the restore. Absent if the copy has changed since its fork. */
  readonly restoredEnds?: Readonly<Record<string, number>> | undefined;
}

export interface IdentityStore {
  /** Resolves with undefined if there is no identity yet. */
  read(): Promise<Identity | undefined>;
  readOrCreate(random: Random): Promise<Identity>;
  write(identity: Identity): Promise<void>;
}

interface SmallFiles {
  get(name: string): Promise<Uint8Array | undefined>;
  create(name: string, bytes: Uint8Array): Promise<unknown>;
  replace(name: string, bytes: Uint8Array): Promise<unknown>;
}

const TIMELINE_FILE = 'backup/server';
const ORIGIN_FILE = 'backup/origin.json';

/** A partial restore lacks something of its parent, so it must never be chosen in its place. */
export function restoredIdentity(identity: Identity, isPartial = false): Identity {
  const parent = identity.ancestors.at(-1);
  if (!isPartial || parent === undefined) return identity;
  return {
    ...identity,
    ancestors: identity.ancestors.with(-1, { ...parent, atMs: parent.atMs - 1 }),
  };
}

/** Only the process that holds the directory's lock may write. */
export function directoryIdentity(disk: Disk, dataDir: string): IdentityStore {
  const replace = async (name: string, bytes: Uint8Array): Promise<void> => {
    await makeDurableDirectory(disk, `${dataDir}/backup`, dataDir);
    await replaceWhole(disk, `${dataDir}/${name}`, bytes);
  };
  const get = (name: string) => readWhole(disk, `${dataDir}/${name}`).catch(ifMissing);
  return identityIn({ get, create: replace, replace });
}

/** Members may create the identity concurrently. It is replaced only while none of them runs. */
export function clusterIdentity(objects: Objects): IdentityStore {
  return identityIn({
    get: (name) => objects.get(name),
    create: (name, bytes) => objects.putIfAbsent(name, bytes),
    async replace(name, bytes) {
      await objects.delete(name);
      await objects.putIfAbsent(name, bytes);
    },
  });
}

function identityIn(files: SmallFiles): IdentityStore {
  const read = async (): Promise<Identity | undefined> => {
    const origin = await files.get(ORIGIN_FILE);
    if (origin !== undefined) return parseOrigin(origin);
    const id = Buffer.from((await files.get(TIMELINE_FILE)) ?? []).toString();
    const timeline = id.trim();
    if (!/^[0-9a-f]+$/.test(timeline)) return undefined;
    return { database: timeline, timeline, ancestors: [] };
  };
  return {
    read,
    async readOrCreate(random) {
      const found = await read();
      if (found !== undefined) return found;
      await files.create(TIMELINE_FILE, Buffer.from(newId(random)));
      const created = await read();
      assert(created !== undefined, 'an identity is never deleted');
      return created;
    },
    async write({ database, timeline, ancestors, restoredEnds }) {
      const json = { v: 1, database, timeline, ancestors, restoredEnds };
      await files.replace(ORIGIN_FILE, Buffer.from(`${JSON.stringify(json)}\n`));
      // Version 0.3.0 reads only this file.
      await files.replace(TIMELINE_FILE, Buffer.from(timeline));
    },
  };
}

function parseOrigin(bytes: Uint8Array): Identity {
  try {
    const json = JSON.parse(Buffer.from(bytes).toString());
    const { database, timeline, ancestors, restoredEnds } = json;
    assert(typeof timeline === 'string' && Array.isArray(ancestors), 'an origin has a timeline');
    return { database, timeline, ancestors, restoredEnds };
  } catch {
    throw new BackupDamaged(`${ORIGIN_FILE} is damaged; delete it to continue as an original`);
  }
}
