/**
 * A random run of several nodes (replica-node.ts). Every few steps, all nodes read the WALs to the
 * end. A generation must then have the same rows on every node, with each point once. All
 * acknowledged rows, or newer versions of them, must be present, and no rows that were never sent.
 * A node that seals a generation must find the same rows in it.
 */
import { assert } from '../../src/base/assert.ts';
import type { GenerationId, ShardId } from '../../src/base/brand.ts';
import type { Random } from '../../src/host/random.ts';
import { type MemoryStore, NotOwner, TileChanged } from '../../src/memory/api.ts';
import { ContestedLogs } from '../support/faults/contested-logs.ts';
import {
  ALL_TIME,
  batchOf,
  columnTypes,
  type ModelRow,
  nextTurn,
  readRows,
  rowText,
  seriesNamed,
} from '../support/models/memory-model.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { type ReplicaGround, ReplicaNode, SharedRecord } from './replica-node.ts';

const NODES = 3;
const SHARDS = 3;
const HOSTS = ['a', 'bb', 'c', 'dd', 'eee'];

/** The versions that were sent and the newest acknowledged one, by host and time. */
type Points = Map<string, { readonly sent: Set<bigint>; acknowledged: bigint }>;

export interface ReplicaReport {
  rowsCompared: number;
  refused: number;
  sealed: number;
  loggedAgain: number;
}

export async function simulateReplicas(options: {
  readonly seed: number;
  readonly steps: number;
}): Promise<ReplicaReport> {
  const simulation = new ReplicaSimulation(options.seed);
  await simulation.run(options.steps);
  return simulation.report;
}

class ReplicaSimulation {
  readonly report: ReplicaReport = { rowsCompared: 0, refused: 0, sealed: 0, loggedAgain: 0 };
  readonly #random: Random;
  readonly #ground: ReplicaGround;
  readonly #nodes: ReplicaNode[] = [];
  readonly #points = new Map<GenerationId, Points>();
  readonly #busy = new Set<Promise<void>>();
  /** The frozen generations whose seal has failed, and which nobody works on. */
  readonly #stuck = new Set<GenerationId>();
  #version = 0n;
  #generations = 0;
  #restarts = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    const logs = new ContestedLogs(seededRandom(seed + 1));
    const record = new SharedRecord(SHARDS);
    this.#ground = { logs, record, shards: SHARDS, random: this.#random };
  }

  async run(steps: number): Promise<void> {
    for (let node = 0; node < NODES; node++) this.#start(node);
    for (let shard = 0; shard < SHARDS; shard++) {
      this.#openGeneration(shard as ShardId);
      await this.#nodes[shard % NODES]!.own(shard as ShardId);
    }
    for (let step = 1; step <= steps; step++) {
      this.#do(this.#step());
      for (let turns = this.#random.integer(4); turns > 0; turns--) await nextTurn();
      if (step % 40 === 0) await this.#check();
    }
  }

  #step(): Promise<void> {
    const node = this.#nodes[this.#random.integer(NODES)]!;
    const shard = this.#random.integer(SHARDS) as ShardId;
    const at = this.#random.integer(100);
    if (at < 70) return this.#write(node);
    if (at < 76) return this.#learn(node);
    if (at < 80) return this.#logAgain(this.#ground.record.owners.get(shard)!, shard);
    if (at < 86) return this.#take(node, shard);
    if (at < 92) return this.#seal(this.#ground.record.owners.get(shard)!, shard);
    if (at < 95) return node.memory.trimLogs();
    if (at < 98) return node.forget(shard);
    return this.#restart();
  }

  #do(work: Promise<void>): void {
    const done = work.finally(() => this.#busy.delete(done));
    this.#busy.add(done);
  }

  #start(at: number): void {
    this.#restarts += 1;
    this.#nodes[at] = new ReplicaNode(`node-${at}-${this.#restarts}`, this.#ground);
  }

  #openGeneration(shard: ShardId): void {
    do this.#generations += 1;
    while (this.#ground.record.shardOf(this.#generations as GenerationId) !== shard);
    const generation = this.#generations as GenerationId;
    this.#points.set(generation, new Map());
    this.#ground.record.add({ kind: 'opened', generation });
  }

  async #learn(node: ReplicaNode): Promise<void> {
    node.learn(this.#random.integer(4));
  }

  async #take(node: ReplicaNode, shard: ShardId): Promise<void> {
    await node.own(shard).catch((error: unknown) => {
      assert(error instanceof NotOwner, `a take-over failed: ${error}`);
    });
  }

  /**
   * Restarts a node as if its process had ended. Its old store is never used again, and another
   * node takes over its shards.
   */
  async #restart(): Promise<void> {
    const at = this.#random.integer(NODES);
    const old = this.#nodes[at]!;
    this.#start(at);
    const orphans = [...this.#ground.record.owners].filter(([, node]) => node === old);
    for (const [shard] of orphans) {
      await this.#take(this.#nodes[this.#random.integer(NODES)]!, shard);
    }
  }

  // --- writes ---

  async #write(node: ReplicaNode): Promise<void> {
    const { memory, writable } = node;
    const { shardOf } = this.#ground.record;
    const all = [...writable].filter((one) => memory.isOwned(shardOf(one)));
    const generation = all[this.#random.integer(all.length)];
    if (generation === undefined) return;
    const rows = Array.from({ length: 1 + this.#random.integer(6) }, () => this.#row());
    // An owner that was overtaken long ago may not know yet that the generation is sealed.
    const points: Points = this.#points.get(generation) ?? new Map();
    for (const row of rows) pointOf(points, row).sent.add(row.version);
    try {
      const outcome = await memory.write(
        generation,
        batchOf(memory, rows, generation),
        columnTypes,
      );
      assert(this.#points.has(generation), `a write into sealed ${generation} was acknowledged`);
      const refused = new Set(outcome.rejected.map(({ row }) => row));
      for (const [at, row] of rows.entries()) {
        const point = pointOf(points, row);
        if (!refused.has(at) && row.version > point.acknowledged) point.acknowledged = row.version;
      }
    } catch (error) {
      assert(error instanceof NotOwner || error instanceof TileChanged, `a write failed: ${error}`);
      this.report.refused += 1;
    }
  }

  #row(): ModelRow {
    this.#version += 1n;
    const time = BigInt(this.#random.integer(60));
    const series = seriesNamed(HOSTS[this.#random.integer(HOSTS.length)]!);
    const cells = new Map([[4, Number(this.#version)]]);
    return { series, time, version: this.#version, cells };
  }

  // --- seals ---

  /**
   * Freezes a generation, takes its rows and drops it. Only the recorded owner may record each
   * step.
   */
  async #seal(owner: ReplicaNode, shard: ShardId): Promise<void> {
    const { record } = this.#ground;
    const isOurs = () => record.owners.get(shard) === owner && owner.memory.isOwned(shard);
    owner.learn();
    if (!isOurs()) return;
    const generation = [...owner.writable].find((one) => record.shardOf(one) === shard);
    if (generation === undefined) return;
    record.add({ kind: 'frozen', generation });
    this.#openGeneration(shard);
    owner.learn();
    await owner.memory.freeze(generation);
    for (let turns = this.#random.integer(20); turns >= 0; turns--) await nextTurn();
    if (!isOurs()) return void this.#stuck.add(generation);
    this.#compare(generation, rowsOf(owner.memory, generation));
    if (this.#random.integer(3) === 0) return void this.#stuck.add(generation);
    record.add({ kind: 'sealed', generation });
    owner.learn();
    this.#points.delete(generation);
    this.report.sealed += 1;
    await owner.memory.trimLogs();
  }

  /** Moves the rows that could not be sealed to the end of the WAL, and truncates it. */
  async #logAgain({ memory }: ReplicaNode, shard: ShardId): Promise<void> {
    const { record } = this.#ground;
    for (const generation of [...this.#stuck].filter((one) => record.shardOf(one) === shard)) {
      if (!this.#stuck.delete(generation)) continue;
      try {
        await memory.freeze(generation);
        await memory.logAgain(generation);
        await memory.trimLogs();
        this.report.loggedAgain += 1;
      } catch (error) {
        assert(error instanceof NotOwner, `a copy failed: ${error}`);
      }
      this.#stuck.add(generation);
    }
  }

  // --- checks ---

  async #check(): Promise<void> {
    while (this.#busy.size > 0) await Promise.all(this.#busy);
    for (const node of this.#nodes) {
      node.learn();
      for (let shard = 0; shard < SHARDS; shard++) {
        const isThere = await node.arrive(shard as ShardId);
        assert(isThere, `${node.name} does not arrive in shard ${shard}: ${node.faults}`);
      }
      assert(node.faults.length === 0, `${node.name}: ${node.faults}`);
    }
    for (const generation of this.#points.keys()) {
      const [first, ...others] = this.#nodes.map(({ memory }) => rowsOf(memory, generation));
      this.#compare(generation, first!);
      const texts = first!.map(rowText).sort();
      for (const other of others) {
        const same = other.map(rowText).sort();
        assert(`${same}` === `${texts}`, `generation ${generation}:\n${texts}\n${same}`);
      }
    }
  }

  #compare(generation: GenerationId, rows: readonly ModelRow[]): void {
    const points = this.#points.get(generation)!;
    const found = new Map(rows.map((row) => [keyOf(row), row]));
    assert(found.size === rows.length, `generation ${generation} has a point twice`);
    for (const [key, { sent, acknowledged }] of points) {
      const row = found.get(key);
      const version = row?.version ?? 0n;
      assert(version >= acknowledged, `${key} of ${generation}: ${version}, not ${acknowledged}`);
      assert(row === undefined || sent.has(version), `${key} of ${generation} was never sent`);
      assert(row === undefined || row.cells.get(4) === Number(version), `${key} is mixed up`);
    }
    for (const key of found.keys()) assert(points.has(key), `${key} was never sent`);
    this.report.rowsCompared += rows.length;
  }
}

function keyOf({ series, time }: ModelRow): string {
  return `${series.dimensions.find(({ id }) => id === 0)!.value}@${time}`;
}

function pointOf(points: Points, row: ModelRow) {
  const key = keyOf(row);
  const point = points.get(key) ?? { sent: new Set<bigint>(), acknowledged: 0n };
  points.set(key, point);
  return point;
}

function rowsOf(memory: MemoryStore, generation: GenerationId): readonly ModelRow[] {
  const snapshot = memory.snapshot(generation, ALL_TIME);
  const rows = readRows(memory.slabs, snapshot.descriptor);
  snapshot.release();
  return rows;
}
