/**
 * Checks invariants that clients cannot see at once, by looking into the members and the store:
 *
 *   - every hot row lies within the time range of its tile;
 *   - every object that the metadata or a manifest names exists;
 *   - when a member logs that permanently deleted rows are in no file any more, no object has them;
 *   - every erasure is completed once the faults have ended.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { ALL_TIMES } from '../../../src/base/types.ts';
import { storedFiles } from '../../../src/catalog/api.ts';
import { readRows } from '../../../src/engine/api.ts';
import { objectsInManifests } from '../../../src/magnetic/api.ts';
import type { MemoryStore } from '../../../src/memory/api.ts';
import { generationsOf, type Tile } from '../../../src/tiles/api.ts';
import type { SimCell } from './sim-cell.ts';

export const ERASED_MESSAGE = 'permanently deleted rows are in no file any more';

interface Erasure {
  readonly host: string;
  /** The end of the metadata log when the statement was acknowledged. */
  readonly position: number;
}

export class StoreAuditor {
  readonly violations: string[] = [];
  erasuresVerified = 0;
  /** The keys of all manifests that the metadata have named. */
  readonly manifests = new Set<string>();
  readonly #cell: SimCell;
  #erasures: readonly Erasure[] = [];
  /** The contents of objects as text, by key. Objects never change. */
  readonly #contents = new Map<string, string>();

  constructor(cell: SimCell) {
    this.#cell = cell;
  }

  /** Describes an erasure that some member knows to be incomplete; undefined if there is none. */
  get pendingErasure(): string | undefined {
    const [erasure] = this.#cell.members.flatMap(({ stores }) => stores.catalog.state.erasures);
    return JSON.stringify(erasure);
  }

  get #logEnd(): number {
    return this.#cell.ground.nats.stream('metadata').end;
  }

  /** Notes that a client's DELETE … PERMANENTLY of the whole series has been acknowledged. */
  onErased(host: string): void {
    this.#erasures = [...this.#erasures, { host, position: this.#logEnd }];
  }

  /** Verifies a member's claim, for the erasures whose records it has applied. */
  async onErasureLogged(name: string): Promise<void> {
    const member = this.#cell.members.find((each) => each.name === name);
    const applied = member?.stores.metadata.position ?? 0;
    const claimed = this.#erasures.filter(({ position }) => position <= applied);
    if (claimed.length === 0) return;
    this.#erasures = this.#erasures.filter((erasure) => !claimed.includes(erasure));
    await this.#cell.ground.time.during(() => this.#verify(claimed));
  }

  async #verify(erasures: readonly Erasure[]): Promise<void> {
    this.erasuresVerified += erasures.length;
    for await (const key of this.#cell.ground.objects.list('')) {
      const contents = this.#contents.get(key) ?? (await this.#read(key));
      this.#contents.set(key, contents);
      for (const { host } of erasures.filter((erasure) => contents.includes(erasure.host))) {
        this.violations.push(`${host} is logged as erased, but object ${key} still has it`);
      }
    }
  }

  async #read(key: string): Promise<string> {
    const { objects, engine, directory } = this.#cell.ground;
    const bytes = Buffer.from((await objects.get(key)) ?? []);
    if (!key.endsWith('.parquet') || bytes.length === 0) return bytes.toString();
    const path = `${directory}/audit-${this.#contents.size}.parquet`;
    writeFileSync(path, bytes);
    const sql = `SELECT string_agg(CAST(t AS VARCHAR)) FROM read_parquet('${path}') t`;
    const [[text] = []] = await readRows(engine, sql).finally(() => rmSync(path));
    return String(text);
  }

  /** Queries by time skip a tile whose range does not match, and would miss such rows. */
  checkPlacement(): void {
    for (const { name, stores } of this.#cell.members) {
      const { tables, tiles } = stores.catalog.state;
      for (const tile of [...tables.keys()].flatMap((table) => tiles.resident(table))) {
        if (!hasRowsAbove(stores.rows.memory, tile)) continue;
        this.violations.push(`${name} has rows in tile ${tile.id} that are beyond its time range`);
      }
    }
  }

  /** Does nothing unless a member has applied the whole metadata log. */
  async checkReferences(): Promise<void> {
    const { members, ground } = this.#cell;
    const current = members.find(({ stores }) => stores.metadata.position === this.#logEnd);
    if (current === undefined) return;
    const { objects, manifests } = storedFiles(current.stores.catalog.state);
    const missing = new Set([...objects, ...manifests].map(({ key }) => key));
    for (const { key } of manifests) this.manifests.add(key);
    for await (const named of objectsInManifests((key) => ground.objects.get(key), manifests)) {
      for (const { key } of named) missing.add(key);
    }
    for await (const key of ground.objects.list('')) missing.delete(key);
    for (const key of missing) {
      this.violations.push(`the metadata names object ${key}, which is not in the store`);
    }
  }
}

/** Counts stored rows, as a generation's extent also covers writes that the log has refused. */
function hasRowsAbove(memory: MemoryStore, tile: Tile): boolean {
  const above = { ...ALL_TIMES, fromTime: tile.rectangle.timeHi };
  return generationsOf(tile).some((generation) => {
    const snapshot = memory.snapshot(generation, above);
    snapshot.release();
    return snapshot.statistics.rows > 0;
  });
}
