/**
 * Runs a small plan that needs no DuckDB in the main thread ("in place"), which is faster than
 * sending it to a query worker. physical/placement.ts decides which plans qualify, and
 * service/statement-pages.ts creates the run.
 */

import { assertDefined } from '../../../base/assert.ts';
import type { PinObject } from '../../../magnetic/api.ts';
import { RunFailure } from '../../../operators/api.ts';
import type { Output, PhysicalPlan } from '../../physical/physical-plan.ts';
import type { EncodedPage, PageRequest, PageSource } from '../../results/pages.ts';
import { type RunningThread, ThreadRun } from './thread-run.ts';

/**
 * Returns the pages of such a plan, and calls `release` once nothing reads its snapshot any more.
 * If the plan gives up in this thread, for example because it would have to read the rows of a
 * Parquet file, `inWorker` starts it again in a query worker.
 */
export class InPlaceRun implements PageSource {
  readonly isImmediate = true;
  readonly #run: ThreadRun;
  readonly #release: () => void;
  readonly #inWorker: (() => PageSource) | undefined;
  /** Pages from a query worker, if the statement was too large for this thread. */
  #other: PageSource | undefined;
  #isOver = false;

  constructor(
    thread: RunningThread,
    plan: PhysicalPlan<Output>,
    {
      release,
      inWorker,
      pinObject,
    }: {
      readonly release: () => void;
      readonly inWorker?: () => PageSource;
      readonly pinObject?: PinObject | undefined;
    },
  ) {
    this.#run = new ThreadRun(thread, plan, pinObject);
    this.#release = release;
    this.#inWorker = inWorker;
  }

  async page(request: PageRequest): Promise<EncodedPage> {
    if (this.#other !== undefined) return await this.#other.page(request);
    if (this.#isOver) throw new RunFailure('cancelled', 'cancelled');
    const result = await this.#run.page(request);
    if (result.kind === 'given-up') {
      await this.#run.close();
      if (this.#isOver) throw new RunFailure('cancelled', 'cancelled');
      // The worker's run takes over the duty to release the snapshot.
      this.#other = assertDefined(this.#inWorker, 'query workers')();
      return await this.#other.page(request);
    }
    if (result.kind === 'failed') {
      this.#end();
      throw this.#run.fetchError ?? new RunFailure(result.failure, result.text);
    }
    if (result.page.last) this.#end();
    return result.page;
  }

  cancel(): void {
    if (this.#other === undefined) this.#end();
    else this.#other.cancel();
  }

  #end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    // close() waits for the page that is being made. After it nothing reads the rows any more.
    void this.#run.close().then(this.#release);
  }
}
