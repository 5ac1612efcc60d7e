/**
 * The sealing thread. It has its own single-threaded engine, so background work takes at most one
 * core from queries and none of their memory.
 */

import { parentPort, workerData } from 'node:worker_threads';
import { assertDefined } from '../../base/assert.ts';
import { openEngine, readRows } from '../../engine/api.ts';
import {
  collectGarbageAfter,
  collectGarbageWhenIdle,
} from '../../host/memory/garbage-collection.ts';
import { joinMemoryBudget, processMemoryLimit } from '../../host/memory/thread-memory.ts';
import { saveCompileCache } from '../../host/process/compiler.ts';
import { post } from '../../host/threads/thread-messages.ts';
import { giveWay } from '../../host/threads/thread-priority.ts';
import { PinClient } from '../../magnetic/api.ts';
import { Slabs } from '../../memory/api.ts';
import { newJobMemory } from './column-buffer.ts';
import { spillRun } from './loaded/spill-run.ts';
import {
  type FromSealThread,
  SealAbandoned,
  type SealThreadData,
  type ToSealThread,
} from './seal-protocol.ts';
import { writeSealJob } from './write-seal-job.ts';

/** Garbage that may accumulate during a job, and its share of a larger memory limit. */
const GARBAGE_BYTES = 24 * 1024 * 1024;
const GARBAGE_BYTES_MAX = 96 * 1024 * 1024;
const GARBAGE_SHARE = 1 / 48;
/**
 * A forced collection discards the optimized code of every class that has no instance, so each job
 * would compile its loops again. A load thread allows enough garbage for V8 to collect first.
 */
const LOAD_GARBAGE_FACTOR = 3;

const port = assertDefined(parentPort, 'the port of the sealing thread');
const settings = workerData as SealThreadData;
const slabs = new Slabs();
const abandon = new Int32Array(settings.abandon);
const engine = await openEngine({
  memoryLimitBytes: settings.memoryBytesMax,
  threads: 1,
  tempDirectory: settings.tempDir,
  spillLimit: settings.spillLimit,
  allowedDirectories: settings.allowedDirectories,
});
joinMemoryBudget('sealing', { engine });
/** The thread of a bulk load ends with the load, so it may keep its memory until then. */
const memory = settings.isForLoads ? newJobMemory() : undefined;
const pins = new PinClient(send);
const noteJobEnded = settings.isForLoads ? () => {} : collectGarbageWhenIdle(GARBAGE_BYTES / 4);

function send(message: FromSealThread): void {
  post(port, message);
}

function checkpoint(): void {
  if (Atomics.load(abandon, 0) === 1) throw new SealAbandoned();
  const share = Math.min(GARBAGE_BYTES_MAX, processMemoryLimit() * GARBAGE_SHARE);
  const factor = settings.isForLoads ? LOAD_GARBAGE_FACTOR : 1;
  collectGarbageAfter(factor * Math.max(GARBAGE_BYTES, share));
}

async function handle(message: ToSealThread): Promise<void> {
  if (message.kind === 'pinned') return pins.receive(message);
  if (message.kind === 'stop') {
    await engine.close();
    port.close();
    return;
  }
  for (const slab of message.slabs) slabs.add(slab);
  if (!message.isUrgent) giveWay();
  try {
    if (message.kind === 'run') {
      const rows = await readRows(engine, message.statement);
      send({ kind: 'done', numbers: rows.map(([first]) => Number(first)) });
    } else if (message.kind === 'spill') {
      checkpoint();
      send({ kind: 'spilled', result: await spillRun(message.job, memory) });
    } else {
      const options = {
        checkpoint,
        memory,
        pinObject: message.pinsObjects ? pins.pinObject : undefined,
      };
      send({ kind: 'sealed', result: await writeSealJob(engine, slabs, message.job, options) });
    }
  } catch (error) {
    const text = String((error as Error).stack ?? error);
    send(error instanceof SealAbandoned ? { kind: 'abandoned' } : { kind: 'failed', text });
  }
  noteJobEnded();
}

port.on('message', (message: ToSealThread) => void handle(message));
saveCompileCache();
send({ kind: 'ready' });
