/** Runs statements in this thread, as the query workers of a server do in theirs. */

import { SUMMARIES_KEPT_BYTES_MAX } from '../../../src/base/limits/query.ts';
import type { Engine } from '../../../src/engine/api.ts';
import { type PinObject, SummaryCache } from '../../../src/magnetic/api.ts';
import type { LentMemory, MemoryStore, TileImage } from '../../../src/memory/api.ts';
import {
  type DecodableObject,
  type FragmentResult,
  RunFailure,
  type Subtree,
} from '../../../src/operators/api.ts';
import { ThreadRun, type Work } from '../../../src/query/execute/run/thread-run.ts';
import type { QueryPool } from '../../../src/query/execute/run/worker-pool.ts';
import type { PhysicalPlan } from '../../../src/query/physical/physical-plan.ts';
import type { Attempt, EncodedPage } from '../../../src/query/results/pages.ts';
import {
  type ColumnImage,
  OrdinalCache,
  type PackRequest,
  type ReadingThread,
  TileDictionaries,
} from '../../../src/scan/api.ts';
import type { LastRowsRequest } from '../../../src/scan/read/read-last-rows.ts';

const WHOLE = { rowsMax: Number.POSITIVE_INFINITY, bytesMax: Number.POSITIVE_INFINITY };
const MANY_ROWS = 100_000;

export interface InProcessOptions {
  readonly workers: number;
  /** Wraps all work of the engine, so that a simulation can stop its clock meanwhile. */
  readonly during?: <T>(work: () => Promise<T>) => Promise<T>;
  /** Wraps work that pins objects, so that a simulation can fetch them before its clock stops. */
  readonly pinning?: <T>(work: Work, pinObject: PinObject, run: () => Promise<T>) => Promise<T>;
  /** Wraps the pins that the work takes while it runs. */
  readonly pinsInThread?: (pinObject: PinObject) => PinObject;
  /** Registers what has to happen if the process is killed. Returns a function that cancels this. */
  readonly onKilled?: (close: () => void) => () => void;
}

export class InProcessWorkers implements QueryPool {
  readonly workers: number;
  readonly summaryBytesMax = 0;
  readonly #thread: ReadingThread;
  readonly #options: InProcessOptions;

  constructor(engine: Engine, { slabs }: MemoryStore, options: InProcessOptions) {
    const summaries = new SummaryCache(SUMMARIES_KEPT_BYTES_MAX);
    this.workers = options.workers;
    this.#thread = {
      engine,
      slabs,
      dictionaries: new TileDictionaries(),
      summaries,
      ordinals: new OrdinalCache(Infinity),
    };
    this.#options = options;
  }

  run(plan: PhysicalPlan, release: () => void, pinObject?: PinObject): Attempt {
    return this.#start(plan, release, pinObject);
  }

  async read(
    part: Subtree | LastRowsRequest,
    signal: AbortSignal,
    pinObject?: PinObject,
  ): Promise<FragmentResult | undefined> {
    signal.throwIfAborted();
    return (await this.#start(part, () => {}, pinObject).page(WHOLE))?.read;
  }

  async decode(
    { resident: object }: DecodableObject,
    lent: LentMemory,
    pinObject?: PinObject,
  ): Promise<TileImage> {
    const page = await this.#start({ kind: 'decode', object, lent }, () => {}, pinObject).page(
      WHOLE,
    );
    return page!.read!.tiles[0]!.image!;
  }

  async pack(request: PackRequest, pinObject?: PinObject): Promise<ColumnImage> {
    return (await this.#start(request, () => {}, pinObject).page(WHOLE))!.read!.column!;
  }

  #start(work: Work, release: () => void, pinObject?: PinObject): Attempt {
    const {
      during = (each) => each(),
      pinning,
      pinsInThread = (pins) => pins,
      onKilled,
    } = this.#options;
    const run = new ThreadRun(this.#thread, work, pinObject && pinsInThread(pinObject));
    let isOver = false;
    const end = async (): Promise<void> => {
      if (isOver) return;
      isOver = true;
      forget?.();
      await run.close();
      release();
    };
    // Simulated members share one engine, which would keep the results of those that are killed.
    const forget = onKilled?.(() => void during(() => run.close()));
    const page = async (
      request: Parameters<ThreadRun['page']>[0],
    ): Promise<EncodedPage | undefined> => {
      if (isOver) throw new RunFailure('cancelled', 'cancelled');
      const answer = await run.page(request);
      if (answer.kind === 'failed') {
        await end();
        throw run.fetchError ?? new RunFailure(answer.failure, answer.text);
      }
      const made = answer.kind === 'page' ? answer.page : undefined;
      if (made?.last !== false) await end();
      return made;
    };
    return {
      page(request) {
        const make = () => during(() => page(request));
        if (pinning === undefined || pinObject === undefined) return make();
        return pinning(work, pinObject, make).catch((error) => {
          void during(end);
          throw error;
        });
      },
      cancel: () => void during(end),
    };
  }
}

/** Returns an engine that expects many rows from each scan, and so reads them as runs. */
export function withManyRows(engine: Engine): Engine {
  const addScan: Engine['addScan'] = (source) => {
    if ('rowsKnown' in source) return engine.addScan(source);
    const { columns, mayWait = false } = source;
    const open = (projected: readonly number[]) => source.open(projected);
    return engine.addScan({ columns, mayWait, open, rowsEstimated: MANY_ROWS });
  };
  return new Proxy(engine, {
    get(target, name) {
      if (name === 'addScan') return addScan;
      const value = Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
