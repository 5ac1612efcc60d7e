/** Seals in this process and thread, with an engine that the caller provides. */
import type { Engine } from '../../src/engine/api.ts';
import type { SealJob, SealResult } from '../../src/maintenance/seal-protocol.ts';
import type { Sealer } from '../../src/maintenance/sealer.ts';
import { writeSealJob } from '../../src/maintenance/write-seal-job.ts';
import type { Slabs } from '../../src/memory/api.ts';

export class InPlaceSealer implements Sealer {
  readonly #engine: Engine;
  readonly #slabs: Slabs;
  #sealing: Promise<unknown> = Promise.resolve();

  constructor(engine: Engine, slabs: Slabs) {
    this.#engine = engine;
    this.#slabs = slabs;
  }

  async seal(order: SealJob): Promise<SealResult> {
    const sealing = writeSealJob(this.#engine, this.#slabs, order);
    this.#sealing = sealing.catch(() => {});
    return await sealing;
  }

  async atRest(): Promise<void> {
    await this.#sealing;
  }

  async stop(): Promise<void> {}
}
