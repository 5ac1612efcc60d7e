/**
 * Executes a seal job: writes the rows to staging files of similar size that cover consecutive time
 * ranges, or, for re-tiling, consecutive ranges of series keys.
 *
 *     generations ──────────────────────────────┐
 *     objects that share a row key with them ───┴─► merged by version, one time span at a time
 *     re-tiled objects that share one ──► each merged alone with the rows of its own keys
 *     other objects ──► unchanged
 *     rows of a bulk load ──► those whose key no object has (loaded/new-rows.ts)
 *
 * Objects may overlap in time but never share a row key, so late rows and host-by-host backfills
 * are written without rewriting earlier objects.
 *
 * The merge is vertical. Keys and versions decide where each row goes (merge-rows.ts), and then the
 * columns are copied there, a few at a time (object-writer.ts). Memory therefore depends neither on
 * the number of columns nor on the length of strings.
 */

import { assert, assertDefined } from '../../base/assert.ts';
import { SEAL_PIECE_BYTES } from '../../base/limits/write.ts';
import { lowerBound, sumOf } from '../../base/numbers/arithmetic.ts';
import { REPLACED_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { ALL_TIMES } from '../../base/types.ts';
import type { Engine } from '../../engine/api.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import {
  addSeriesIndex,
  fetchBy,
  isKeyColumn,
  type KeyColumn,
  keyColumnsOf,
  largeColumnsOf,
  type ObjectLayout,
  ObjectReader,
  objectContents,
  objectOrder,
  type PinObject,
  rowKeyParts,
  type StoredGroup,
  seriesStarts,
  storedGroupsOf,
  summariseObject,
} from '../../magnetic/api.ts';
import type { Slabs } from '../../memory/api.ts';
import { type Slot, UNSPLIT } from '../../tiles/api.ts';
import { withinListedBytes } from '../objects/record-budget.ts';
import { objectsFor } from '../policy/object-size.ts';
import { type JobMemory, newJobMemory, type Workspace } from './column-buffer.ts';
import { LOAD_COLUMN, RejectedRows, replacedByLoads } from './conflicts.ts';
import { describeSeries, needsIndex } from './describe-series.ts';
import { GenerationSource } from './generation-source.ts';
import { keyParts } from './key-parts.ts';
import type { LoadInput } from './loaded/load-protocol.ts';
import { newRowsOf } from './loaded/new-rows.ts';
import { type Conflicts, mergeRows, type OnMatch } from './merge-rows.ts';
import { ObjectSource } from './object-source.ts';
import { ObjectWriter, type ReadSlice } from './object-writer.ts';
import { RowKeys } from './row-keys.ts';
import type { RowMapping } from './row-mapping.ts';
import type { RowSource } from './row-source.ts';
import type { SealJob, SealResult, WrittenFile } from './seal-protocol.ts';
import { decodingSink } from './sealed-image.ts';
import { type SeriesOrder, type SourceRuns, sortSeries, sourceOrder } from './series-order.ts';
import { gatherSlice, type SealContext } from './slices.ts';
import {
  allRows,
  dividedAt,
  rowAt,
  rowsInPart,
  rowsInSpan,
  type SpanRows,
  type TimeSpan,
  timeSpans,
} from './time-spans.ts';

/** The objects of a window are many and have few values each. */
const RETILED_LISTED_CHARS_MAX = 512;

export async function writeSealJob(
  engine: Engine,
  slabs: Slabs,
  job: SealJob,
  options: Partial<Pick<SealContext, 'pieceBytes' | 'checkpoint'>> & {
    /** Present if the files of the objects may lack some parts. */
    readonly pinObject?: PinObject | undefined;
    readonly memory?: JobMemory | undefined;
  } = {},
): Promise<SealResult> {
  const { pieceBytes = SEAL_PIECE_BYTES, checkpoint = () => {} } = options;
  const { columns: workspace, rows } = options.memory ?? newJobMemory();
  rows.clear();
  const context = { engine, workspace, pieceBytes, checkpoint };
  const run = new SealRun(
    context,
    job,
    job.generations.map((each) => new GenerationSource(slabs, each)),
  );
  try {
    return await run.write(options.pinObject, rows);
  } finally {
    run.close();
  }
}

class SealRun {
  readonly #context: SealContext;
  readonly #job: SealJob;
  /** The columns that identify a series, in the order in which they sort the rows. */
  readonly #keys: readonly KeyColumn[];
  readonly #generations: readonly GenerationSource[];
  /** The objects that are open to be rewritten, by their keys. */
  readonly #objects = new Map<string, ObjectSource>();
  readonly #written: WrittenFile[] = [];
  readonly #displaced: WrittenFile[] = [];
  readonly #replacingLoads = new Set<string>();
  readonly #rejected: RejectedRows;
  readonly #replaced: string[] = [];
  /** The number of staging paths that have been used. */
  #parts = 0;
  #decodedBytes = 0;

  constructor(context: SealContext, job: SealJob, generations: readonly GenerationSource[]) {
    this.#context = context;
    this.#job = job;
    this.#keys = objectOrder(job.layout, job.sortFirst)
      .map(({ holds }) => holds)
      .filter(isKeyColumn);
    this.#generations = generations;
    this.#rejected = new RejectedRows(context, job.layout);
  }

  async write(pinObject: PinObject | undefined, memory: Workspace): Promise<SealResult> {
    const { slots, loaded } = this.#job;
    if (loaded !== undefined) return await this.#writeLoaded(loaded, pinObject, memory);
    await this.#openObjects(pinObject);
    const [only, other] = this.#generations;
    if (only && !other && !only.isExcluded && this.#objects.size === 0)
      await this.#writeAlone(only);
    else await (slots === undefined ? this.#writeByTime() : this.#writeByKey(slots));
    return this.#result();
  }

  #result(): SealResult {
    return {
      replaced: [...this.#replaced, ...this.#objects.keys()],
      written: this.#written,
      displaced: this.#displaced,
      replacingLoads: [...this.#replacingLoads],
      rejected: this.#rejected.rows,
    };
  }

  close(): void {
    for (const source of this.#objects.values()) source.close();
  }

  /** With a slot, the rows are a range of series already, and become one object. */
  async #writeLoaded(
    input: LoadInput,
    pinObject: PinObject | undefined,
    memory: Workspace,
  ): Promise<SealResult> {
    const { slots: [slot] = [], objectRowsMax, layout } = this.#job;
    const keys = this.#keys;
    const reading = { keys, fetch: pinObject && fetchBy(pinObject), parts: rowKeyParts(layout) };
    const { source, count, outcome } = await newRowsOf(
      this.#job,
      input,
      { keys, memory },
      (object) => {
        this.#context.checkpoint();
        return ObjectSource.open(this.#context.engine, { ...reading, object });
      },
    );
    const objects = slot === undefined ? objectsFor(count, objectRowsMax) : Math.min(1, count);
    if (objects === 1) await this.#writeSorted(allRows(source), slot ?? UNSPLIT);
    for (const span of objects > 1 ? await this.#spansOf([source], objects) : [])
      await this.#writeSorted(await rowsInSpan(source, span), UNSPLIT);
    return { ...this.#result(), loaded: outcome };
  }

  /** Opens the objects that share a key with the generations, or all if there are no generations. */
  async #openObjects(pinObject: PinObject | undefined): Promise<void> {
    const { objects, named, target, keptFrom, budget } = this.#job;
    const isSeal = this.#generations.length > 0 && objects.length > 0;
    const hotKeys = isSeal ? await RowKeys.of(this.#generations, this.#keys) : undefined;
    for (const object of objects) {
      this.#context.checkpoint();
      const source = await ObjectSource.open(this.#context.engine, {
        object,
        keys: this.#keys,
        named,
        target,
        keptFrom,
        fetch: pinObject && fetchBy(pinObject),
        parts: hotKeys && rowKeyParts(this.#job.layout),
      });
      this.#objects.set(object.key, source);
      if (hotKeys === undefined) continue;
      if (await hotKeys.sharesKeyWith(source)) {
        await source.fetchAll();
        if (object.slot === undefined || this.#replaced.length === budget.rewritesMax) continue;
        await this.#mergeOwnKeys(source, object.slot);
        this.#replaced.push(object.key);
      }
      this.#objects.delete(object.key);
      source.close();
    }
  }

  async #writeByTime(): Promise<void> {
    const job = this.#job;
    const replaced = job.objects.filter(({ key }) => this.#objects.has(key));
    const weight =
      sumOf(replaced, (object) => object.weight) +
      sumOf(job.generations, ({ statistics }) => statistics.rows);
    const sources = [...this.#objects.values(), ...this.#generations];
    const [only] = sources;
    const keepsOrder =
      only instanceof ObjectSource && sources.length === 1 && !job.named?.dimensions?.length;
    // Rows that a statement takes out of an object are compacted like late rows if they return.
    const isExcerpt = job.named?.selection === 'these' || job.named?.selection === 'updated';
    const slot = keepsOrder && !isExcerpt ? replaced[0]?.slot : undefined;
    const spans = await this.#spansOf(sources, slot ? 1 : objectsFor(weight, job.objectRowsMax));
    if (keepsOrder && spans.length === 1) return await this.#rewrite(only, slot ?? UNSPLIT);
    for (const span of spans) await this.#merge(await allInSpan(sources, span), UNSPLIT);
  }

  async #spansOf(sources: readonly RowSource[], count: number): Promise<readonly TimeSpan[]> {
    const { boundary, budget } = this.#job;
    return await dividedAt(
      boundary,
      sources,
      await timeSpans(sources, Math.min(count, budget.objectsMax)),
    );
  }

  async #writeByKey(slots: readonly Slot[]): Promise<void> {
    assert(this.#generations.length === 0, 'only the first rows of a tile are sealed by key');
    const sources = [...this.#objects.values()];
    const parts = await keyParts(sources, this.#keys, slots.length);
    for (const [part, slot] of slots.entries())
      await this.#merge(
        sources.map((source, at) => rowsInPart(source, parts[at]!, part)),
        slot,
      );
  }

  /**
   * Writes a generation that needs no merge. Its series are sorted once for all objects, and each
   * slice of the output then reads only its own rows.
   */
  async #writeAlone(generation: GenerationSource): Promise<void> {
    const { slots, objectRowsMax } = this.#job;
    const unsorted = generation.runStarts.subarray(1).map((_, run) => run);
    const { runs } = await this.#sort([{ source: generation, runs: unsorted }]);
    const sorted = generation.withRuns(runs);
    const rows = sorted.runStarts.at(-1)!;
    if (slots === undefined) {
      for (const span of await this.#spansOf([sorted], objectsFor(rows, objectRowsMax)))
        await this.#writeSorted(await rowsInSpan(sorted, span), UNSPLIT);
      return;
    }
    const startOf = (part: number) => lowerBound(sorted.runStarts, (part * rows) / slots.length);
    for (const [part, slot] of slots.entries()) {
      const source = generation.withRuns(runs.subarray(startOf(part), startOf(part + 1)));
      await this.#writeSorted(allRows(source), slot);
    }
  }

  async #writeSorted(rows: SpanRows, slot: Slot): Promise<void> {
    const { mapping } = await mergeRows([rows], sourceOrder([rows]));
    await this.#writeObject(this.#parts++, { slot, series: rows.runs.length }, (writer) =>
      writer.addRows({ from: 0, until: mapping.rows }, this.#readerOf(mapping)),
    );
  }

  #sort(inputs: readonly SourceRuns[]): Promise<SeriesOrder> {
    const { workspace, pieceBytes } = this.#context;
    return sortSeries(inputs, this.#keys, { strings: workspace.strings, bytesMax: pieceBytes });
  }

  /**
   * Moves the rows whose keys a re-tiled object has from the generations into it. A correction of
   * one reading of every series thus keeps the layout of a window, and needs memory for one object.
   */
  async #mergeOwnKeys(object: ObjectSource, slot: Slot): Promise<void> {
    const inputs = await allInSpan([object, ...this.#generations], ALL_TIMES);
    await this.#merge(inputs, slot, (source, row) =>
      this.#generations[source - 1]!.exclude(inputs[source]!.positions[row]!),
    );
  }

  /** Writes one object. The inputs end with the generations. */
  async #merge(inputs: readonly SpanRows[], slot: Slot, onMatch?: OnMatch): Promise<void> {
    const part = this.#parts++;
    const order = await this.#sort(inputs);
    const { mapping, conflicts } = await mergeRows(inputs, order, onMatch);
    const series = order.isFirst.reduce((sum, isFirst) => sum + isFirst, 0);
    await this.#writeObject(part, { slot, series }, (writer) =>
      writer.addRows({ from: 0, until: mapping.rows }, this.#readerOf(mapping)),
    );
    const ofGenerations = conflicts.slice(inputs.length - this.#generations.length);
    for (const [generation, own] of ofGenerations.entries()) {
      await this.#writeDisplaced(own, this.#job.displaced?.staging[generation]?.[part]);
      await this.#rejected.add(own.ignored);
    }
  }

  /**
   * Rewrites one object in its own order. Row groups without deleted or updated rows are copied,
   * and so are the columns that an UPDATE leaves alone. A mutation thus encodes little that it
   * keeps.
   */
  async #rewrite(source: ObjectSource, slot: Slot): Promise<void> {
    const rows = await rowsInSpan(source, ALL_TIMES);
    const { mapping } = await mergeRows([rows], sourceOrder([rows]));
    const read = this.#readerOf(mapping);
    const stretches = stretchesOf(await storedGroupsOf(nodeDisk, source.path), rows, source);
    const changed = this.#job.named?.changed ?? [];
    await this.#writeObject(0, { slot, series: source.runStarts.length - 1 }, async (writer) => {
      for (const { fate, stored, ...range } of stretches) {
        if (fate === 'thinned') await writer.addRows(range, read);
        else if (fate === 'updated') await writer.addChanged({ ...range, stored, changed }, read);
        else for (const group of stored) writer.addGroup(group);
      }
    });
  }

  #readerOf(mapping: RowMapping): ReadSlice {
    return (column, slice) => gatherSlice(this.#context, { mapping, column }, slice);
  }

  async #writeObject(
    part: number,
    { slot, series: count }: { readonly slot: Slot; readonly series: number },
    fill: (writer: ObjectWriter) => Promise<void>,
  ): Promise<void> {
    const { layout, staging, decoded, objectRowsMax, budget } = this.#job;
    const path = assertDefined(staging[part], 'a staging path for each object');
    const isRetiled = slot !== UNSPLIT;
    const target = { layout, path, isRetiled, series: count };
    if (!(await ObjectWriter.write(this.#context, target, fill))) return;
    await ObjectReader.with(path, async (file) => {
      const listedCharsMax = isRetiled ? RETILED_LISTED_CHARS_MAX : budget.listedBytesMax;
      const statistics = await objectContents(file, layout, listedCharsMax);
      const starts = await seriesStarts(file, keyColumnsOf(statistics.dimensions));
      const largeColumns = largeColumnsOf(file, layout, starts.length - 1);
      const written = { contents: statistics, starts, keys: this.#keys, slot, objectRowsMax };
      const series = await describeSeries(file, written);
      const indexed = needsIndex(file, written, series)
        ? await addSeriesIndex(nodeDisk, file, {
            path,
            starts,
            keys: keyColumnsOf(statistics.dimensions),
            measures: layout.flatMap(({ holds }) =>
              holds.kind === 'measure' && statistics.columns.includes(holds.columnId) ? holds : [],
            ),
          })
        : undefined;
      const contents = {
        ...statistics,
        ...(series && { series }),
        ...indexed,
        ...(largeColumns.length > 0 && { largeColumns }),
      };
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
        ...withinListedBytes(contents, budget.listedBytesMax),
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
    const contents = await ObjectReader.with(path, (file) => objectContents(file, layout, 0));
    // Only UNDO IMPORT and UNDELETE read these rows, so the entry lists no values.
    this.#displaced.push({ ...withinListedBytes(contents, 0), staged: path, summary: undefined });
  }
}

/** Consecutive row groups of an object to which the same happens, and their output rows. */
interface Stretch {
  readonly fate: 'kept' | 'updated' | 'thinned';
  readonly stored: StoredGroup[];
  readonly from: number;
  until: number;
}

function stretchesOf(
  groups: readonly StoredGroup[],
  rows: SpanRows,
  { isUpdated }: ObjectSource,
): readonly Stretch[] {
  const stretches: Stretch[] = [];
  let end = 0;
  for (const group of groups) {
    const start = end;
    end += group.rows;
    const [from, until] = [rowAt(rows, start), rowAt(rows, end)];
    const hasUpdates = isUpdated?.subarray(start, end).includes(1);
    const fate = until - from < group.rows ? 'thinned' : hasUpdates ? 'updated' : 'kept';
    if (stretches.at(-1)?.fate !== fate) stretches.push({ fate, stored: [], from, until });
    stretches.at(-1)!.stored.push(group);
    stretches.at(-1)!.until = until;
  }
  return stretches;
}

async function allInSpan(
  sources: readonly RowSource[],
  span: TimeSpan,
): Promise<readonly SpanRows[]> {
  const inputs: SpanRows[] = [];
  for (const source of sources) inputs.push(await rowsInSpan(source, span));
  return inputs;
}
