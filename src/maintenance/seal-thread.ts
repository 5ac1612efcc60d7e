/**
 * The sealing thread. It has its own single-threaded engine, so background work takes at most one
 * core from queries and none of their memory.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { assertDefined } from '../base/assert.ts';
import { openEngine, readRows } from '../engine/api.ts';
import { post } from '../host/thread-messages.ts';
import { giveWay } from '../host/thread-priority.ts';
import { Slabs } from '../memory/api.ts';
import type { FromSealThread, SealThreadSettings, ToSealThread } from './seal-protocol.ts';
import { writeSealJob } from './write-seal-job.ts';

const port = assertDefined(parentPort, 'the port of the sealing thread');
const settings = workerData as SealThreadSettings;
const slabs = new Slabs();
giveWay();
const engine = await openEngine({
  memoryLimitBytes: settings.memoryBytesMax,
  threads: 1,
  tempDirectory: settings.tempDir,
  spillLimit: settings.spillLimit,
  allowedDirectories: settings.allowedDirectories,
});

function send(message: FromSealThread): void {
  post(port, message);
}

async function handle(message: ToSealThread): Promise<void> {
  if (message.kind === 'stop') {
    await engine.close();
    port.close();
    return;
  }
  for (const slab of message.slabs) slabs.add(slab);
  try {
    if (message.kind === 'run') {
      const [[rows] = []] = await readRows(engine, message.statement);
      send({ kind: 'done', rows: Number(rows) });
    } else send({ kind: 'sealed', result: await writeSealJob(engine, slabs, message.order) });
  } catch (error) {
    send({ kind: 'failed', text: String((error as Error).stack ?? error) });
  }
}

port.on('message', (message: ToSealThread) => void handle(message));
send({ kind: 'ready' });
