/** Runs seal jobs on plain rows, with a real memory store and an engine that has little memory. */
import { readdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { assertDefined } from '../../../src/base/assert.ts';
import type { GenerationId, ShardId, TableId } from '../../../src/base/brand.ts';
import { ALL_TIMES } from '../../../src/base/types.ts';
import type { TableEntry, TableSchema } from '../../../src/catalog/api.ts';
import { type Engine, openEngine, readRows, type VectorValue } from '../../../src/engine/api.ts';
import {
  type MagneticStore,
  type ObjectLayout,
  objectLayout,
  objectsRelation,
  type RowSelector,
} from '../../../src/magnetic/api.ts';
import { planSeal } from '../../../src/maintenance/objects/plan-seal.ts';
import type { WrittenFile } from '../../../src/maintenance/seal/seal-protocol.ts';
import { writeSealJob } from '../../../src/maintenance/seal/write-seal-job.ts';
import { createMemoryStore, type MemoryStore, WriteBatch } from '../../../src/memory/api.ts';
import { InMemoryLogs } from '../../../src/substrate/wal/api.ts';
import type { TileObject } from '../../../src/tiles/api.ts';
import { newMagnetic, pinOf } from './new-magnetic.ts';
import type { PlainRow } from './objects.ts';

const TABLE = 1 as TableId;
const SHARD = 0 as ShardId;
const BATCH_ROWS = 1000;

export interface SealInputs {
  /** The rows of each generation, the oldest first. A generation has each key once. */
  readonly generations?: readonly (readonly PlainRow[])[];
  readonly objects?: readonly TileObject[];
  readonly named?: RowSelector;
  readonly objectRowsMax?: number;
  readonly partitionKey?: TableEntry['partitionKey'];
  readonly pieceBytes?: number;
  readonly checkpoint?: () => void;
}

export class SealBench {
  readonly engine: Engine;
  readonly magnetic: MagneticStore;
  readonly #memory: MemoryStore;
  #generations = 0;

  private constructor(engine: Engine, magnetic: MagneticStore, memory: MemoryStore) {
    this.engine = engine;
    this.magnetic = magnetic;
    this.#memory = memory;
  }

  static async open(engineBytes = 64 * 2 ** 20): Promise<SealBench> {
    const magnetic = await newMagnetic();
    const engine = await openEngine({
      memoryLimitBytes: engineBytes,
      threads: 1,
      tempDirectory: `${magnetic.engineDirs[0]}/spill`,
      allowedDirectories: magnetic.engineDirs,
    });
    const memory = createMemoryStore({ memoryLimitBytes: 2 ** 31 });
    await memory.own(SHARD, await new InMemoryLogs().open('shard-0', { writer: 'test' }));
    return new SealBench(engine, magnetic, memory);
  }

  async seal(schema: TableSchema, inputs: SealInputs) {
    const {
      objects = [],
      named,
      objectRowsMax = 1_000_000,
      partitionKey = { kind: 'measure' },
    } = inputs;
    const frozen: GenerationId[] = [];
    for (const rows of inputs.generations ?? []) frozen.push(await this.#write(schema, rows));
    const snapshots = frozen.map((generation) => this.#memory.snapshot(generation, ALL_TIMES));
    const table = { id: TABLE, schema, partitionKey } as TableEntry;
    const withChanged = objects.map((one) => ({
      ...one,
      columns: [...one.columns, ...(named?.changed ?? [])],
    }));
    const plan = planSeal({
      table,
      tile: { frozen, objects: withChanged },
      snapshots,
      keepsReplaced: true,
    });
    const pin = pinOf(this.magnetic, objects);
    try {
      await pin.fetch?.();
      const job = {
        ...assertDefined(plan.job(this.magnetic, objectRowsMax), 'rows'),
        ...(named && { named }),
      };
      const result = await writeSealJob(this.engine, this.#memory.slabs, job, inputs);
      const added = await this.#put(result.written);
      return {
        added,
        replaced: result.replaced,
        /** The objects that the tile has afterwards. */
        objects: [...objects.filter(({ key }) => !result.replaced.includes(key)), ...added],
        displaced: await this.#put(result.displaced),
        rejected: result.rejected.map((row) =>
          plainRowOf([...job.layout, { name: 'existing' }], row),
        ),
      };
    } finally {
      pin.release();
      for (const snapshot of snapshots) snapshot.release();
      for (const generation of frozen) this.#memory.drop(generation);
    }
  }

  /** Runs a statement in which `rows` stands for these columns of the objects, read by DuckDB. */
  async query(
    objects: readonly TileObject[],
    layout: ObjectLayout,
    select: string,
  ): Promise<VectorValue[][]> {
    const pin = pinOf(this.magnetic, objects);
    await pin.fetch?.();
    const columns = layout.map(({ holds }) => holds);
    const readable = objects.map((object) => this.magnetic.readable(object));
    const relation = objectsRelation({ objects: readable, columns, hasPositions: true });
    return await readRows(this.engine, `WITH rows AS (${relation}) ${select}`).finally(() =>
      pin.release(),
    );
  }

  /** Returns the rows of the objects in their stored order. Few columns are read at a time. */
  async rowsOf(schema: TableSchema, objects: readonly TileObject[]): Promise<PlainRow[]> {
    const all: PlainRow[] = [];
    for (const object of objects) {
      const layout = objectLayout(schema, object);
      const rows = Array.from({ length: object.rows }, () => ({}));
      for (let from = 0; from < layout.length; from += 64) {
        const columns = layout.slice(from, from + 64);
        const read = await this.query([object], columns, 'SELECT * FROM rows ORDER BY position');
        for (const [at, cells] of read.entries())
          Object.assign(rows[at]!, plainRowOf(columns, cells));
      }
      for (const row of rows) all.push(row);
    }
    return all;
  }

  stagingFiles(): Promise<readonly string[]> {
    return readdir(dirname(this.magnetic.newStagingPath()));
  }

  async #put(written: readonly WrittenFile[]): Promise<TileObject[]> {
    const objects: TileObject[] = [];
    for (const { staged, summary, decoded: _, ...contents } of written) {
      objects.push({ ...contents, ...(await this.magnetic.putObject(TABLE, staged, summary)) });
    }
    return objects;
  }

  async #write(schema: TableSchema, rows: readonly PlainRow[]): Promise<GenerationId> {
    const generation = ++this.#generations as GenerationId;
    this.#memory.openGeneration(generation, TABLE, SHARD);
    const typeOf = (columnId: number) => {
      const attribute = schema.attributes[columnId - 4];
      return attribute?.type ?? (columnId === 0 ? 'double' : 'varchar');
    };
    for (let from = 0; from < rows.length; from += BATCH_ROWS) {
      const batch = new WriteBatch();
      for (const row of rows.slice(from, from + BATCH_ROWS)) this.#addRow(generation, batch, row);
      await this.#memory.write(generation, batch, typeOf);
    }
    return generation;
  }

  #addRow(generation: GenerationId, batch: WriteBatch, row: PlainRow): void {
    const cellsOf = (prefix: string) =>
      Object.entries(row).flatMap(([name, value]) =>
        name.startsWith(prefix) && value !== undefined
          ? { id: Number(name.slice(1)), name, value }
          : [],
      );
    const dimensions = cellsOf('d').map((cell) => ({ ...cell, value: `${cell.value}` }));
    const measureName = `${row['measure_name']}`;
    const series = this.#memory.resolveSeries(generation, {
      dimensions,
      measureName,
      partitionKey: measureName,
    });
    const at = batch.addRow(series, 0);
    batch.time.i64[at] = row['time'] as bigint;
    batch.version.i64[at] = (row['ts_version'] as bigint | undefined) ?? 1n;
    for (const { id, value } of cellsOf('c')) {
      if (typeof value === 'string') batch.addText(id, value);
      else if (typeof value === 'boolean') batch.addBoolean(id, value);
      else if (typeof value === 'bigint') batch.addBigint(id, value);
      else batch.addDouble(id, value);
    }
  }
}

function plainRowOf(
  columns: readonly { readonly name: string }[],
  cells: readonly VectorValue[],
): PlainRow {
  const entries = columns.map(({ name }, at) => [name, cells[at] ?? undefined]);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/** Returns the rows as sorted strings, which are equal only for equal sets of rows. */
export function canonical(rows: readonly PlainRow[]): readonly string[] {
  const textOf = (row: PlainRow): string =>
    Object.entries(row)
      .flatMap(([name, value]) => (value === undefined ? [] : `${name}=${typeof value} ${value}`))
      .sort()
      .join('|');
  return rows.map(textOf).sort();
}
