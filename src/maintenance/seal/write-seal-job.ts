/**
 * Executes a seal job: writes the rows to staging files of similar size that cover consecutive time
 * ranges.
 *
 *     generations ──────────────────────────────┐
 *     objects that share a row key with them ───┴─► merged by version, one time span at a time
 *     other objects ──► unchanged
 *
 * Objects may overlap in time but never share a row key, so late rows and host-by-host backfills
 * are written without rewriting earlier objects.
 *
 * The merge is vertical. Keys and versions decide where each row goes (merge-rows.ts), and then the
 * columns are copied there, a few at a time (object-writer.ts). Memory therefore depends neither on
 * the number of columns nor on the length of strings.
 */
import { sumOf } from '../../base/arithmetic.ts';
import { assertDefined } from '../../base/assert.ts';
import { SEAL_PIECE_BYTES } from '../../base/limits/write.ts';
import { REPLACED_COLUMN_ID } from '../../base/load-column.ts';
import type { Engine } from '../../engine/api.ts';
import { nodeDisk } from '../../host/node-disk.ts';
import {
  isKeyColumn,
  type KeyColumn,
  keyColumnsOf,
  largeColumnsOf,
  ObjectColumns,
  type ObjectLayout,
  objectContents,
  objectOrder,
  seriesStarts,
  storedGroupsOf,
  summariseObject,
} from '../../magnetic/api.ts';
import type { Slabs } from '../../memory/api.ts';
import { objectsFor } from '../object-size.ts';
import type { SealJob, SealResult, WrittenFile } from '../seal-protocol.ts';
import { Workspace } from './column-buffer.ts';
import { LOAD_COLUMN, RejectedRows, replacedByLoads } from './conflicts.ts';
import { GenerationSource } from './generation-source.ts';
import { type Conflicts, mergeRows } from './merge-rows.ts';
import { ObjectSource } from './object-source.ts';
import { ObjectWriter, type ReadSlice } from './object-writer.ts';
import { RowKeys } from './row-keys.ts';
import type { RowMapping } from './row-mapping.ts';
import type { RowSource } from './row-source.ts';
import { decodingSink } from './sealed-image.ts';
import { sortSeries, sourceOrder } from './series-order.ts';
import { gatherSlice, type SealContext } from './slices.ts';
import { rowAt, rowsInSpan, type SpanRows, type TimeSpan, timeSpans } from './time-spans.ts';

export async function writeSealJob(
  engine: Engine,
  slabs: Slabs,
  job: SealJob,
  options: Partial<Pick<SealContext, 'pieceBytes' | 'checkpoint'>> = {},
): Promise<SealResult> {
  const { pieceBytes = SEAL_PIECE_BYTES, checkpoint = () => {} } = options;
  const context = { engine, workspace: new Workspace(), pieceBytes, checkpoint };
  const run = new SealRun(
    context,
    job,
    job.generations.map((each) => new GenerationSource(slabs, each)),
  );
  try {
    return await run.write();
  } finally {
    await run.close();
  }
}

class SealRun {
  readonly #context: SealContext;
  readonly #job: SealJob;
  /** The columns that identify a series, in the order in which they sort the rows. */
  readonly #keys: readonly KeyColumn[];
  readonly #generations: readonly RowSource[];
  /** The objects that are rewritten, by their keys. */
  readonly #objects = new Map<string, ObjectSource>();
  readonly #written: WrittenFile[] = [];
  readonly #displaced: WrittenFile[] = [];
  readonly #replacingLoads = new Set<string>();
  readonly #rejected: RejectedRows;
  #decodedBytes = 0;

  constructor(context: SealContext, job: SealJob, generations: readonly RowSource[]) {
    this.#context = context;
    this.#job = job;
    this.#keys = objectOrder(job.layout, job.sortFirst)
      .map(({ holds }) => holds)
      .filter(isKeyColumn);
    this.#generations = generations;
    this.#rejected = new RejectedRows(context, job.layout);
  }

  async write(): Promise<SealResult> {
    const job = this.#job;
    await this.#openObjects();
    const replaced = job.objects.filter(({ key }) => this.#objects.has(key));
    const weight =
      sumOf(replaced, (object) => object.weight) +
      sumOf(job.generations, ({ statistics }) => statistics.rows);
    const sources = [...this.#objects.values(), ...this.#generations];
    const spans = await timeSpans(sources, objectsFor(weight, job.objectRowsMax));
    const [only] = sources;
    const isInOrder = sources.length === 1 && spans.length === 1 && !job.named?.dimensions?.length;
    if (only instanceof ObjectSource && isInOrder) {
      await this.#rewrite(only, spans[0]!);
    } else {
      for (const [at, span] of spans.entries()) await this.#merge(sources, span, at);
    }
    return {
      replaced: replaced.map(({ key }) => key),
      written: this.#written,
      displaced: this.#displaced,
      replacingLoads: [...this.#replacingLoads],
      rejected: this.#rejected.rows,
    };
  }

  async close(): Promise<void> {
    for (const source of this.#objects.values()) await source.close();
  }

  /** Opens the objects that share a key with the generations, or all if there are no generations. */
  async #openObjects(): Promise<void> {
    const { objects, named, keptFrom } = this.#job;
    const isSeal = this.#generations.length > 0 && objects.length > 0;
    const hotKeys = isSeal ? await RowKeys.of(this.#generations, this.#keys) : undefined;
    for (const object of objects) {
      this.#context.checkpoint();
      const source = await ObjectSource.open(this.#context.engine, {
        object,
        keys: this.#keys,
        named,
        keptFrom,
      });
      this.#objects.set(object.key, source);
      if (hotKeys === undefined || (await hotKeys.sharesKeyWith(source))) continue;
      this.#objects.delete(object.key);
      await source.close();
    }
  }

  /** Writes the object with the rows of one span, which is the `part`th of the job. */
  async #merge(sources: readonly RowSource[], span: TimeSpan, part: number): Promise<void> {
    const { workspace, pieceBytes } = this.#context;
    const inputs: SpanRows[] = [];
    for (const source of sources) inputs.push(await rowsInSpan(source, span));
    const order = await sortSeries(inputs, this.#keys, {
      strings: workspace.strings,
      bytesMax: pieceBytes,
    });
    const { mapping, conflicts } = await mergeRows(inputs, order);
    await this.#writeObject(part, (writer) =>
      writer.addRows({ from: 0, until: mapping.rows }, this.#readerOf(mapping)),
    );
    for (const [generation, own] of conflicts.slice(this.#objects.size).entries()) {
      await this.#writeDisplaced(own, this.#job.displaced?.staging[generation]?.[part]);
      await this.#rejected.add(own.ignored);
    }
  }

  /**
   * Rewrites one object in its own order. Row groups without deleted or updated rows are copied, so
   * a mutation of a few series costs little more than encoding their row groups.
   */
  async #rewrite(source: ObjectSource, span: TimeSpan): Promise<void> {
    const rows = await rowsInSpan(source, span);
    const { mapping } = await mergeRows([rows], sourceOrder([rows]));
    const read = this.#readerOf(mapping);
    const groups = await storedGroupsOf(nodeDisk, source.path);
    await this.#writeObject(0, async (writer) => {
      let written = 0;
      let end = 0;
      for (const group of groups) {
        const start = end;
        end += group.rows;
        const [from, until] = [rowAt(rows, start), rowAt(rows, end)];
        if (until - from < group.rows || source.isUpdated?.subarray(start, end).includes(1))
          continue;
        await writer.addRows({ from: written, until: from }, read);
        writer.addGroup(group);
        written = until;
      }
      await writer.addRows({ from: written, until: mapping.rows }, read);
    });
  }

  #readerOf(mapping: RowMapping): ReadSlice {
    return (column, slice) => gatherSlice(this.#context, { mapping, column }, slice);
  }

  async #writeObject(part: number, fill: (writer: ObjectWriter) => Promise<void>): Promise<void> {
    const { layout, staging, decoded } = this.#job;
    const path = assertDefined(staging[part], 'a staging path for each object');
    if (!(await ObjectWriter.write(this.#context, { layout, path }, fill))) return;
    await ObjectColumns.with(nodeDisk, path, async (file) => {
      const statistics = await objectContents(file, layout);
      const starts = await seriesStarts(file, keyColumnsOf(statistics.dimensions));
      const largeColumns = largeColumnsOf(file, layout, starts.length - 1);
      const contents = { ...statistics, ...(largeColumns.length > 0 && { largeColumns }) };
      const sink =
        decoded &&
        decodingSink(file, {
          table: decoded.table,
          layout,
          contents,
          bytesMax: decoded.bytesMax - this.#decodedBytes,
        });
      const summary = await summariseObject(file, { contents, layout, sink, starts });
      if (summary !== undefined) this.#decodedBytes += sink?.bytes ?? 0;
      this.#written.push({
        ...contents,
        staged: path,
        summary,
        decoded: summary && sink?.decoded(),
      });
    });
  }

  /**
   * Writes the rows that the loads in one generation overwrite, with the id of the load. Each
   * generation has its own files, so that no file has duplicate keys.
   */
  async #writeDisplaced({ upserts }: Conflicts, path: string | undefined): Promise<void> {
    const layout: ObjectLayout | undefined = this.#job.displaced?.layout;
    if (upserts.later.rows === 0) return;
    const { earlier, later } = await replacedByLoads(this.#context, upserts, this.#replacingLoads);
    if (layout === undefined || path === undefined) return;
    const read: ReadSlice = (column, slice) =>
      column.kind === 'measure' && column.columnId === REPLACED_COLUMN_ID
        ? this.#readerOf(later)(LOAD_COLUMN, slice)
        : this.#readerOf(earlier)(column, slice);
    const fill = (writer: ObjectWriter) => writer.addRows({ from: 0, until: earlier.rows }, read);
    if (!(await ObjectWriter.write(this.#context, { layout, path }, fill))) return;
    const contents = await ObjectColumns.with(nodeDisk, path, (file) =>
      objectContents(file, layout),
    );
    this.#displaced.push({ ...contents, staged: path, summary: undefined });
  }
}
