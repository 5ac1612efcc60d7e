/**
 * Gives the only table of a stopped server a long synthetic history: the manifests and the snapshot
 * that years of writes would have left. The Parquet objects that they name do not exist.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { assertDefined } from '../../src/base/assert.ts';
import type { Nanos, TableId, TileId } from '../../src/base/brand.ts';
import { MANIFEST_TILES_MAX } from '../../src/base/limits/manifests.ts';
import { catalogModel } from '../../src/catalog/api.ts';
import { createLogger } from '../../src/host/logger.ts';
import { METADATA_LOG, objectDirOf } from '../../src/server/storage/data-directory.ts';
import { directoryStorage } from '../../src/server/storage/storage.ts';
import { readMetadata, restartFromSnapshot } from '../../src/substrate/metadata/api.ts';
import {
  type ManifestContents,
  manifestToJson,
  type TileObjectJson,
  tileIndexFromJson,
  WHOLE_PLANE,
} from '../../src/tiles/api.ts';

/** The table is divided into this many ranges of series, each with a new tile every two minutes. */
export const COLUMNS = 16;
export const TILE_MS = 120_000;
export const OBJECT_ROWS = 1_000_000;
/** What `--resident-tiles` leaves in memory by default, after a round of offloading. */
const RESIDENT_TILES = 15_000;
const KEY_BYTES = 12;
const LISTS = { numbers: [[0, 1], [0]], texts: [['cpu'], ['eu-central-1', 'eu-west-1'], ['0']] };

type Nodes = ManifestContents['nodes'];

export interface History {
  /** The manifests cover the time from `fromMs` to `residentMs`, and resident tiles the rest. */
  readonly fromMs: number;
  readonly residentMs: number;
  readonly manifestBytes: number;
}

export async function writeHistory(
  dataDir: string,
  tiles: number,
  untilMs: number,
): Promise<History> {
  const logger = createLogger({ level: 'silent', format: 'json' });
  const options = { dataDir, logger, hasBackup: false, acceptLoss: false, onLockLost() {} };
  const storage = await directoryStorage({ ...options, observer: {} });
  const log = await storage.openMetadataLog();
  const stored = { objects: storage.objects, model: catalogModel, prefix: METADATA_LOG };
  const { state } = await readMetadata({ ...stored, log });
  const table = assertDefined([...state.tables.keys()][0], 'a table');
  const writer = new HistoryWriter(dataDir, table, state.next.tile);
  const slices = Math.ceil(tiles / COLUMNS);
  const offloaded = Math.max(0, slices - Math.ceil(RESIDENT_TILES / COLUMNS));
  const fromMs = untilMs - slices * TILE_MS;
  const nodes = Array.from({ length: COLUMNS }, (_, column) => {
    const cut = column === COLUMNS - 1 ? [] : [`s${(BigInt(column + 1) << 64n) / BigInt(COLUMNS)}`];
    return [...cut, ...writer.column(fromMs, { slices, offloaded })];
  }).flat();
  const index = tileIndexFromJson({ v: 5, ...LISTS, tables: [[table, nodes]] });
  const next = { ...state.next, tile: writer.nextTile as TileId };
  await restartFromSnapshot(log, stored, { ...state, tiles: index, next });
  await log.close();
  await storage.release();
  return { fromMs, residentMs: fromMs + offloaded * TILE_MS, manifestBytes: writer.bytes };
}

class HistoryWriter {
  nextTile: number;
  bytes = 0;
  readonly #objectDir: string;
  readonly #table: TableId;

  constructor(dataDir: string, table: TableId, nextTile: number) {
    this.#objectDir = objectDirOf(dataDir);
    this.#table = table;
    this.nextTile = nextTile;
    mkdirSync(`${this.#objectDir}/manifests/${table}`, { recursive: true });
  }

  /** Returns an empty tile, the manifests, the resident tiles, and a tile that takes writes. */
  column(fromMs: number, { slices, offloaded }: { slices: number; offloaded: number }): Nodes {
    const nodes: Nodes[number][] = [cutAt(fromMs), [this.nextTile++, [], null]];
    for (let slice = 0; slice < offloaded; slice += MANIFEST_TILES_MAX) {
      const count = Math.min(MANIFEST_TILES_MAX, offloaded - slice);
      const startMs = fromMs + slice * TILE_MS;
      nodes.push(cutAt(startMs + count * TILE_MS), this.#manifest(startMs, count));
    }
    const resident = this.#tiles(fromMs + offloaded * TILE_MS, slices - offloaded);
    return [...nodes, ...resident, this.nextTile++];
  }

  #manifest(startMs: number, count: number): Nodes[number] {
    // The last cut is the manifest's own upper bound.
    const nodes = this.#tiles(startMs, count).toSpliced(-2, 1);
    const body = Buffer.from(JSON.stringify({ v: 1, ...LISTS, nodes } satisfies ManifestContents));
    const key = `manifests/${this.#table}/${randomBytes(KEY_BYTES).toString('hex')}.json`;
    writeFileSync(`${this.#objectDir}/${key}`, body);
    this.bytes += body.length;
    const [oldest, firstEnd] = [nanosOf(startMs), nanosOf(startMs + TILE_MS)];
    const times = { oldest, firstEnd, newest: nanosOf(startMs + count * TILE_MS - 1) };
    const rows = count * OBJECT_ROWS;
    const totals = { tiles: count, objects: count, rows, bytes: 5 * rows, times };
    const file = { key, bytes: body.length, crc32: crc32(body) };
    return manifestToJson({ ...file, table: this.#table, rectangle: WHOLE_PLANE, totals });
  }

  /** Returns the upper cut and the node of each tile. */
  #tiles(startMs: number, count: number): Nodes {
    const names = randomBytes(KEY_BYTES * count).toString('hex');
    return Array.from({ length: count }, (_, at): Nodes => {
      const key = `tiles/${this.#table}/${names.slice(2 * KEY_BYTES * at, 2 * KEY_BYTES * (at + 1))}.parquet`;
      const atMs = startMs + at * TILE_MS;
      const id = this.nextTile++;
      const file = [key, OBJECT_ROWS, 5 * OBJECT_ROWS, (id * 2_654_435_761) % 2 ** 32] as const;
      const object: TileObjectJson = [
        1,
        ...file,
        `${atMs}000000`,
        (TILE_MS - 1) * 1e6,
        0,
        1,
        0,
        1,
        1,
        -1,
        2,
      ];
      return [cutAt(atMs + TILE_MS), [id, [], null, object]];
    }).flat();
  }
}

function cutAt(timeMs: number): string {
  return `t${timeMs}000000`;
}

function nanosOf(timeMs: number): Nanos {
  return (BigInt(timeMs) * 1_000_000n) as Nanos;
}
