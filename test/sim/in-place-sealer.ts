/**
 * Seals in this process and thread, with an engine that the caller provides. Some jobs are written
 * in tiny pieces and some compactions are abandoned, as happens with long rows and a full store.
 * On request, the engine runs out of memory.
 */
import { type Engine, EngineError, SCAN_ROWS_MAX } from '../../src/engine/api.ts';
import type { PinObject } from '../../src/magnetic/api.ts';
import type { SpillJob, SpillResult } from '../../src/maintenance/seal/loaded/load-protocol.ts';
import { spillRun } from '../../src/maintenance/seal/loaded/spill-run.ts';
import {
  SealAbandoned,
  type SealJob,
  type SealResult,
} from '../../src/maintenance/seal/seal-protocol.ts';
import type { Sealer } from '../../src/maintenance/seal/sealer.ts';
import { writeSealJob } from '../../src/maintenance/seal/write-seal-job.ts';
import type { Slabs } from '../../src/memory/api.ts';
import { never } from './sim-logs.ts';
import { type MemoryCounters, newMemoryCounters } from './sim-memory.ts';

export type SealFault =
  /** A slice fails at its `piece`th piece unless it has the smallest size. The job must succeed. */
  | { readonly kind: 'large slices'; readonly piece: number }
  /** Every job fails at its `piece`th piece, whatever the size. */
  | { readonly kind: 'all slices'; readonly piece: number }
  /** Every compaction is abandoned at its `checkpoint`th checkpoint. */
  | { readonly kind: 'abandon'; readonly checkpoint: number };

export class InPlaceSealer implements Sealer {
  fault: SealFault | undefined;
  readonly #engine: Engine;
  readonly #slabs: Slabs;
  readonly #counters: MemoryCounters;
  #jobs = 0;
  readonly #running = new Set<Promise<unknown>>();
  #isKilled = false;

  constructor(engine: Engine, slabs: Slabs, counters = newMemoryCounters()) {
    this.#engine = engine;
    this.#slabs = slabs;
    this.#counters = counters;
  }

  async seal(job: SealJob, pinObject?: PinObject): Promise<SealResult> {
    if (this.#isKilled) return never();
    const { fault } = this;
    const number = ++this.#jobs;
    const usual = number % 5 === 0 ? 1 : undefined;
    const abandonAt = fault?.kind === 'abandon' ? fault.checkpoint : usual;
    let checkpoints = 0;
    const checkpoint = (): void => {
      if (!job.isDeferrable || ++checkpoints !== abandonAt) return;
      this.#counters.abandonedCompactions++;
      throw new SealAbandoned();
    };
    const isTiny = number % 4 === 0 && fault?.kind !== 'large slices';
    const options = { checkpoint, pinObject, ...(isTiny && { pieceBytes: 2000 }) };
    const sealing = writeSealJob(this.#engineWith(fault), this.#slabs, job, options);
    this.#running.add(sealing);
    return await sealing.finally(() => this.#running.delete(sealing));
  }

  async spill(job: SpillJob): Promise<SpillResult> {
    if (this.#isKilled) return never();
    const spilling = spillRun(job);
    this.#running.add(spilling);
    return await spilling.finally(() => this.#running.delete(spilling));
  }

  #engineWith(fault: SealFault | undefined): Engine {
    const engine = this.#engine;
    if (fault === undefined || fault.kind === 'abandon') return engine;
    let pieces = 0;
    const addScan: Engine['addScan'] = (source) => {
      const isAffected = fault.kind === 'all slices' || (source.rowsEstimated ?? 0) > SCAN_ROWS_MAX;
      if (!isAffected || ++pieces < fault.piece) return engine.addScan(source);
      this.#counters[fault.kind === 'all slices' ? 'failedSeals' : 'retriedSlices']++;
      throw new EngineError('out-of-memory', INJECTED);
    };
    return new Proxy(engine, {
      get: (target, name: keyof Engine) =>
        name === 'addScan' ? addScan : target[name].bind(target),
    });
  }

  /** Starts no further job, and resolves when the running ones have ended. */
  async kill(): Promise<void> {
    this.#isKilled = true;
    await Promise.allSettled(this.#running);
  }

  async stop(): Promise<void> {}
}

/** The message of an injected failure. */
export const INJECTED = 'the simulation denies the engine its memory';
