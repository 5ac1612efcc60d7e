/**
 * Seals in this process and thread, with an engine that the caller provides. Some jobs are written
 * in tiny pieces and some compactions are abandoned, as happens with long rows and a full store.
 */
import type { Engine } from '../../src/engine/api.ts';
import { writeSealJob } from '../../src/maintenance/seal/write-seal-job.ts';
import {
  SealAbandoned,
  type SealJob,
  type SealResult,
} from '../../src/maintenance/seal-protocol.ts';
import type { Sealer } from '../../src/maintenance/sealer.ts';
import type { Slabs } from '../../src/memory/api.ts';

export class InPlaceSealer implements Sealer {
  readonly #engine: Engine;
  readonly #slabs: Slabs;
  #jobs = 0;
  #sealing: Promise<unknown> = Promise.resolve();

  constructor(engine: Engine, slabs: Slabs) {
    this.#engine = engine;
    this.#slabs = slabs;
  }

  async seal(job: SealJob): Promise<SealResult> {
    const number = ++this.#jobs;
    const checkpoint = (): void => {
      if (job.isDeferrable && number % 5 === 0) throw new SealAbandoned();
    };
    const options = { checkpoint, ...(number % 4 === 0 && { pieceBytes: 2000 }) };
    const sealing = writeSealJob(this.#engine, this.#slabs, job, options);
    this.#sealing = sealing.catch(() => {});
    return await sealing;
  }

  async atRest(): Promise<void> {
    await this.#sealing;
  }

  async stop(): Promise<void> {}
}
