/** Restores the backup of model servers, and compares the result with their states. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { forgetTimeline, restore } from '../../src/backup/api.ts';
import { readSegments } from '../../src/backup/repository/chains.ts';
import { parseSegmentRange } from '../../src/backup/repository/layout.ts';
import type { LogIndex } from '../../src/base/brand.ts';
import { nodeDisk } from '../../src/host/files/node-disk.ts';
import { createLogger } from '../../src/host/logger.ts';
import {
  MACHINE,
  type OpenBackup,
  type RestoreRequest,
  selectPoint,
  withBackup,
} from '../../src/server/backup/open-backup.ts';
import { newDataDirectory } from '../../src/server/backup/restored-directory.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { ModelServer, type State, World } from './model-server.ts';

export function newWorld(seed: number): World {
  const root = mkdtempSync(join(tmpdir(), 'tessera-backup-'));
  onTestFinished(() => {
    vi.restoreAllMocks();
    rmSync(root, { recursive: true, force: true });
  });
  return new World(root, seededRandom(seed));
}

export async function contentsAt(world: World, backup: OpenBackup, request: RestoreRequest) {
  const found = { rows: [] as string[], first: 0, objects: [] as string[] };
  const append = async (entry: Uint8Array) => found.rows.push(`${Buffer.from(entry)}`) as LogIndex;
  const { losses } = await restore({
    ...MACHINE,
    ...(await selectPoint(backup, request)),
    into: {
      stagingDir: world.root,
      async takeObject(key, staged) {
        found.objects.push(key);
        await nodeDisk.remove(staged);
      },
      async openLog(_, first) {
        found.first = first;
        return { append, close: async () => {} };
      },
      takeFile: async () => {},
      commit: async () => {},
    },
  });
  return { ...found, losses, objects: found.objects.sort() };
}

export async function expectState(
  world: World,
  { rows, first, objects, atMs }: State,
  request: RestoreRequest & { readonly backup?: OpenBackup } = { atMs },
): Promise<void> {
  const read = (backup: OpenBackup) => contentsAt(world, backup, request);
  const found = await (request.backup ? read(request.backup) : withBackup(world.place, read));
  expect(found.objects).toEqual(objects);
  expect(found.first).toBeLessThanOrEqual(first);
  expect(found.rows).toEqual(rows.slice(found.first));
}

/** Restores the backup into a new server's directory. `history` is what it is expected to have. */
export async function restoredServer(
  world: World,
  history: readonly State[],
  request: RestoreRequest,
): Promise<ModelServer> {
  const server = new ModelServer(world, history);
  await withBackup(world.place, async (backup) => {
    const selected = await selectPoint(backup, request);
    const logger = createLogger({ level: 'silent', format: 'json' });
    const into = await newDataDirectory(server.dataDir, { identity: selected.identity, logger });
    await restore({ ...MACHINE, ...selected, into }).finally(() => into.close());
  });
  world.elapsedMs += 1;
  return server;
}

/** Returns the paths of all files in the target, below it. */
export function filesOf({ target }: World, prefix = ''): readonly string[] {
  return readdirSync(target, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(target.length + 1))
    .filter((path) => path.startsWith(prefix));
}

export function unencryptedFiles(world: World): readonly string[] {
  const isPlain = (path: string) =>
    !`${readFileSync(join(world.target, path))}`.startsWith('TSRAENC1');
  return filesOf(world).filter((path) => !path.startsWith('repository.') && isPlain(path));
}

/** Returns the rows in all segments of the target, whether or not a restore point needs them. */
export function archivedRows(world: World): Promise<readonly string[]> {
  return withBackup(world.place, async ({ repository }) => {
    const rows: string[] = [];
    const ranges = filesOf(world).flatMap((path) => parseSegmentRange(path) ?? []);
    for (const { chain, first, last } of ranges) {
      for await (const { number, logs } of readSegments(repository.objects, chain, first)) {
        rows.push(...(logs.get('shard-0') ?? []).map(({ payload }) => `${Buffer.from(payload)}`));
        if (number === last) break;
      }
    }
    return rows;
  });
}

export async function forget(world: World, timeline: string): Promise<string | undefined> {
  const { objects } = await world.openRepository();
  return await forgetTimeline(objects, timeline, {
    ...MACHINE,
    metadataLog: 'metadata',
    clock: world.clock,
  });
}
