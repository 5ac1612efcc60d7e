/**
 * Writes the windows of one load while it receives further rows. Parts are drafted side by side,
 * but committed in order, because the earlier of two rows with one key wins:
 *
 *     part 1   ── draft ──►── commit ─ left-over rows ─►
 *     part 2     ── draft ──►                           ── commit ─ left-over rows ─►
 */
import { Semaphore } from '../base/concurrency/semaphore.ts';
import { LoadStopped } from '../ingest/api.ts';
import type { SeriesRanks, SpilledBlock } from '../maintenance/api.ts';
import type { LoadLease } from './bulk-loads.ts';
import type { LoadContext } from './load-context.ts';
import type { LoadPart, LoadWindow } from './load-window.ts';
import { PartWriter } from './part-writer.ts';
import { RowRun, type RowTimes } from './row-run.ts';
import type { WritePath } from './write-path.ts';

/** Rows of a load are counted from 0. One that is neither repeated nor rejected is new. */
export interface LoadEvents {
  /** Some more rows are equal to stored ones. */
  readonly onRepeated: (rows: number) => void;
  /** All rows before this one have their outcome, and are durable and visible if they are stored. */
  readonly onDone?: (rows: number) => void;
  /** Rows of these times are about to be stored without the write path. */
  readonly onWriting?: (times: RowTimes) => void;
  /** So many rows have been stored without the write path, or were found to be stored already. */
  readonly onWritten?: (rows: number, repeated: number) => void;
}

export interface PipelineOptions {
  readonly context: LoadContext;
  readonly lease: LoadLease;
  readonly writePath: WritePath;
  readonly events: LoadEvents;
  /** Aborts the context's signal. */
  readonly fail: (error: unknown) => void;
}

/** The runs of a window that are in files, or on their way there. */
interface Spills {
  readonly paths: string[];
  readonly runs: Promise<readonly SpilledBlock[]>[];
  ranks: SeriesRanks | undefined;
}

export class LoadPipeline {
  readonly #options: PipelineOptions;
  readonly #parts: Semaphore;
  /** Settles when all work so far has ended. It never rejects. */
  #tail: Promise<unknown> = Promise.resolve();
  /** The same for the last window that has files. */
  #lastSpilled: Promise<unknown> = Promise.resolve();
  #spills: Spills | undefined;

  constructor(options: PipelineOptions) {
    this.#options = options;
    // One more part than there are threads keeps them busy while a part is committed.
    this.#parts = new Semaphore(options.lease.threads + 1);
  }

  /** Resolves when an earlier run has made room. */
  async newRun(): Promise<RowRun> {
    return new RowRun(await this.#options.lease.takeMemory());
  }

  /** Moves a run of a window that keeps growing to a file. */
  spill(window: LoadWindow, run: RowRun): void {
    const { context, lease, fail } = this.#options;
    this.#spills ??= { paths: [], runs: [], ranks: undefined };
    const spills = this.#spills;
    const path = context.magnetic.newStagingPath();
    const job = { blocks: run.blocks, series: window.series.keys(), ranks: spills.ranks, path };
    const spilling = context.sealer.spill(job).then(
      ({ blocks, ranks }) => {
        if (ranks.order.length >= (spills.ranks?.order.length ?? 0)) spills.ranks = ranks;
        return blocks;
      },
      (err) => {
        context.logger.warn({ err }, 'rows of a load could not be written to the local disk');
        fail(
          new LoadStopped("The rows could not be sorted on the server's disk, which may be full."),
        );
        return [];
      },
    );
    spills.paths.push(path);
    spills.runs.push(spilling.finally(() => lease.giveBack(run.memory)));
  }

  /** Starts to write a window, with its last run. `rows` is the number of the load's rows up to its end. */
  async write(window: LoadWindow, run: RowRun | undefined, rows: number): Promise<void> {
    const { context, lease, events } = this.#options;
    if (run?.rows && this.#spills) this.spill(window, run);
    else if (run) {
      if (run.rows > 0) this.#start(() => window.partOf(run));
      this.#finally(() => lease.giveBack(run.memory));
    }
    if (this.#spills) await this.#writeSpilled(window, this.#spills);
    this.#finally(async () => {
      if (context.signal.aborted) return;
      await context.catalogBarrier();
      events.onDone?.(rows);
    });
  }

  async drained(): Promise<void> {
    await this.#tail;
  }

  /** The signal must have been aborted. `run` is the one that was being filled. */
  async close(run: RowRun | undefined): Promise<void> {
    if (run) this.#options.lease.giveBack(run.memory);
    await Promise.all(this.#spills?.runs ?? []);
    this.#removeSpills();
    await this.#tail;
  }

  async #writeSpilled(window: LoadWindow, spills: Spills): Promise<void> {
    const runs = await Promise.all(spills.runs);
    // The disk holds at most two windows: one that is being written, and one that grows.
    await this.#lastSpilled;
    this.#options.context.signal.throwIfAborted();
    for (const part of window.partsOf(runs, spills.ranks!)) this.#start(part);
    this.#removeSpills();
    this.#lastSpilled = this.#tail;
  }

  #removeSpills(): void {
    const paths = this.#spills?.paths ?? [];
    this.#spills = undefined;
    this.#finally(async () => {
      for (const path of paths) await this.#options.context.magnetic.discard(path);
    });
  }

  #start(partOf: () => LoadPart): void {
    const earlier = this.#tail;
    const writing = this.#parts.run(() => this.#writePart(partOf(), earlier));
    this.#tail = Promise.all([earlier, writing.catch(this.#options.fail)]);
  }

  /** Runs a step when all earlier work has ended, whatever its outcome. */
  #finally(step: () => unknown): void {
    this.#tail = this.#tail.then(step).catch(this.#options.fail);
  }

  async #writePart(part: LoadPart, earlier: Promise<unknown>): Promise<void> {
    const { context, lease, writePath, events } = this.#options;
    context.signal.throwIfAborted();
    const writer = new PartWriter(part, context);
    const leftOver: Int32Array[] = [];
    try {
      await writer.draft();
      await earlier;
      events.onWriting?.(part);
      for await (const outcome of writer.commit()) {
        const { written, repeated } = outcome;
        leftOver.push(outcome.leftOver);
        lease.count({ written, repeated, left_over: outcome.leftOver.length });
        context.ingest.countLoaded(written + repeated);
        events.onWritten?.(written + repeated, repeated);
        events.onRepeated(repeated);
      }
    } finally {
      writer.close();
    }
    const ordinals = merged(leftOver);
    if (ordinals.length === 0) return;
    await context.untilWanted();
    await writePath.writeLeftOver(part, ordinals);
  }
}

/** Merges lists in ascending order. */
function merged(lists: readonly Int32Array[]): Int32Array {
  if (lists.length === 1) return lists[0]!;
  const all = new Int32Array(lists.reduce((sum, { length }) => sum + length, 0));
  let end = 0;
  for (const list of lists) {
    all.set(list, end);
    end += list.length;
  }
  return all.sort();
}
