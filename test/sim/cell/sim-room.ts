/** Runs statements in this thread, as a query worker of the engine room does in its own. */
import type { Engine } from '../../../src/engine/api.ts';
import type { LentMemory, MemoryStore, TileImage } from '../../../src/memory/api.ts';
import type { QueryRoom } from '../../../src/query/execute/run/engine-room.ts';
import type { EncodedPage, PageSource } from '../../../src/query/execute/run/room-protocol.ts';
import type { Statement, Work } from '../../../src/query/execute/run/statement.ts';
import { ThreadRun } from '../../../src/query/execute/run/thread-run.ts';
import {
  type DecodableObject,
  type Part,
  type PartRows,
  type ReadingThread,
  RunFailure,
  TileDictionaries,
} from '../../../src/scan/api.ts';
import type { SimProcess } from './sim-process.ts';
import type { SimTime } from './sim-time.ts';

const WHOLE = { rowsMax: Number.POSITIVE_INFINITY, bytesMax: Number.POSITIVE_INFINITY };

export class SimRoom implements QueryRoom {
  readonly workers = 1;
  readonly summaryBytesMax = 0;
  readonly #thread: ReadingThread;
  readonly #time: SimTime;

  readonly #process: SimProcess;

  constructor(engine: Engine, memory: MemoryStore, time: SimTime, process: SimProcess) {
    this.#process = process;
    this.#thread = { engine, slabs: memory.slabs, dictionaries: new TileDictionaries() };
    this.#time = time;
  }

  run(statement: Statement, release: () => void): PageSource {
    return this.#start(statement, release);
  }

  async read(part: Part, signal: AbortSignal): Promise<PartRows | undefined> {
    signal.throwIfAborted();
    return (await this.#start(part, () => {}).page(WHOLE)).read;
  }

  async decode({ resident: object }: DecodableObject, lent: LentMemory): Promise<TileImage> {
    const { read } = await this.#start({ kind: 'decode', object, lent }, () => {}).page(WHOLE);
    return read!.tiles[0]!.image!;
  }

  #start(work: Work, release: () => void): PageSource {
    const run = new ThreadRun(this.#thread, work);
    let isOver = false;
    const end = async (): Promise<void> => {
      if (isOver) return;
      isOver = true;
      forget();
      await run.close();
      release();
    };
    // All members use one engine, in which the results of those that are killed would stay.
    const forget = this.#process.onEnd(() => void this.#time.during(() => run.close()));
    const page = async (request: Parameters<ThreadRun['page']>[0]): Promise<EncodedPage> => {
      if (isOver) throw new RunFailure('cancelled', 'cancelled');
      const answer = await run.page(request);
      if (answer.kind === 'failed') {
        await end();
        throw new RunFailure(answer.failure, answer.text);
      }
      if (answer.page.last) await end();
      return answer.page;
    };
    return {
      page: (request) => this.#time.during(() => page(request)),
      cancel: () => void this.#time.during(end),
    };
  }
}
