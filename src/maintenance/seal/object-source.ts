/**
 * Reads an object as an input of a seal job, with its deletion list and a statement's position file
 * applied. Positions are those of the file that has the rows.
 */

import { assert } from '../../base/assert.ts';
import { lowerBound } from '../../base/numbers/arithmetic.ts';
import { type Engine, type VectorView, viewOf } from '../../engine/api.ts';
import {
  type ColumnContent,
  excludedRows,
  type FetchFile,
  type KeyColumn,
  listedRows,
  type ObjectParts,
  ObjectReader,
  type ReadableObject,
  type RowSelector,
  readKeyAt,
  seriesStarts,
  updatedDimension,
  updatedValues,
} from '../../magnetic/api.ts';
import type { RangeFilter, RowSource, VisitBlock } from './row-source.ts';
import { rowsOutside, type TargetTile } from './target-rows.ts';

export interface ObjectInput {
  readonly object: ReadableObject;
  /** All key columns that the object may have. */
  readonly keys: readonly KeyColumn[];
  readonly named?: RowSelector | undefined;
  readonly target?: TargetTile | undefined;
  readonly keptFrom?: bigint | undefined;
  readonly fetch?: FetchFile | undefined;
  /** What may be read until fetchAll(). The default is all. */
  readonly parts?: ObjectParts | undefined;
}

export class ObjectSource implements RowSource {
  /** The file that has the rows. */
  readonly path: string;
  runStarts: Int32Array = new Int32Array(1);
  isExcluded: Uint8Array | undefined;
  /** For each position, 1 if the row gets new values. Undefined if none does. */
  isUpdated: Uint8Array | undefined;
  readonly #engine: Engine;
  readonly #file: ObjectReader;
  readonly #named: RowSelector | undefined;

  private constructor(engine: Engine, file: ObjectReader, { object, named }: ObjectInput) {
    this.path = (object.base ?? object).path;
    this.#engine = engine;
    this.#file = file;
    this.#named = named;
  }

  /** The caller must close the source. */
  static async open(engine: Engine, input: ObjectInput): Promise<ObjectSource> {
    const { object, keys, named, target, keptFrom, fetch, parts } = input;
    const { path, rows } = object.base ?? object;
    const file = await ObjectReader.open(path, { fetch, parts });
    try {
      assert(file.rows === rows, `${path} has the rows that the tile index states`);
      const source = new ObjectSource(engine, file, input);
      source.runStarts = await seriesStarts(file, keys);
      source.isExcluded = await excludedRows(object, { fetch });
      if (named !== undefined) source.#apply(named, await listedRows(named.path, rows));
      if (target !== undefined) source.#exclude(await rowsOutside(target, source, keys));
      if (keptFrom !== undefined) source.#exclude(await source.#rowsBefore(keptFrom));
      return source;
    } catch (error) {
      file.close();
      throw error;
    }
  }

  async read(column: ColumnContent, visit: VisitBlock, isNeeded?: RangeFilter): Promise<void> {
    for (const group of this.#file.groupsWith(column)) {
      if (isNeeded?.(group.from, group.until) === false) continue;
      visit(group.from, await this.#file.read(group, column));
    }
  }

  readKey(
    key: KeyColumn,
    runs: Int32Array,
    visit: (at: number, text: string) => void,
  ): Promise<void> {
    if (key.kind === 'dimension' && this.#named?.dimensions?.includes(key.dimensionId)) {
      return this.#readNewKey(updatedDimension(this.#named.path, key.dimensionId), runs, visit);
    }
    if (this.#file.groupsWith(key).length === 0) return Promise.resolve();
    const positions = runs.map((run) => this.runStarts[run]!);
    return readKeyAt(this.#file, { key, positions }, visit);
  }

  async readUpdates(
    column: ColumnContent,
    visit: (positions: BigInt64Array, values: VectorView) => void,
  ): Promise<void> {
    const named = this.#named;
    if (column.kind !== 'measure' || !named?.changed?.includes(column.columnId)) return;
    await this.#stream(updatedValues(named.path, column), (positions, chunk) =>
      visit(positions, chunk.column(1)),
    );
  }

  fetchAll(): Promise<void> {
    return this.#file.fetch();
  }

  close(): void {
    this.#file.close();
  }

  /** Takes each run's value from the first of its rows that the SELECT returns. */
  #readNewKey(
    select: string,
    runs: Int32Array,
    visit: (at: number, text: string) => void,
  ): Promise<void> {
    const starts = runs.map((run) => this.runStarts[run]!);
    const isVisited = new Uint8Array(runs.length);
    return this.#stream(select, (positions, chunk) => {
      const values = viewOf(chunk.column(1), 'varchar');
      for (let row = 0; row < positions.length; row++) {
        const position = Number(positions[row]);
        const at = lowerBound(starts, position + 1) - 1;
        if (at < 0 || isVisited[at] === 1 || position >= this.runStarts[runs[at]! + 1]!) continue;
        isVisited[at] = 1;
        if (!values.isNull(row)) visit(at, values.text(row));
      }
    });
  }

  #apply({ selection, changed = [] }: RowSelector, isNamed: Uint8Array): void {
    if (changed.length > 0) this.isUpdated = isNamed;
    if (selection === 'others') this.#exclude(isNamed);
    else if (selection !== 'all') this.#exclude(isNamed.map((flag) => 1 - flag));
  }

  #exclude(flags: Uint8Array): void {
    this.isExcluded = this.isExcluded?.map((flag, row) => flag | flags[row]!) ?? flags;
  }

  async #rowsBefore(time: bigint): Promise<Uint8Array> {
    const flags = new Uint8Array(this.#file.rows);
    await this.read({ kind: 'time' }, (from, values) => {
      const { bigints: times } = viewOf(values, 'bigint');
      for (let row = 0; row < values.rows; row++) flags[from + row] = times[row]! < time ? 1 : 0;
    });
    return flags;
  }

  /** Runs a SELECT whose first column has positions. */
  async #stream(
    select: string,
    visit: (positions: BigInt64Array, chunk: { column(at: number): VectorView }) => void,
  ): Promise<void> {
    const stream = await this.#engine.run(select);
    try {
      for (let chunk = await stream.next(); chunk !== null; chunk = await stream.next()) {
        visit(viewOf(chunk.column(0), 'bigint').bigints.subarray(0, chunk.rows), chunk);
      }
    } finally {
      await stream.close();
    }
  }
}
