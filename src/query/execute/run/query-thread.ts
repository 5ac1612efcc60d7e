/**
 * The entry point of a *query worker*, a thread that runs queries so that the main thread stays
 * free. It opens its own DuckDB instance (the engine), then runs statements and encodes pages of
 * their results at the main thread's request (worker-protocol.ts). query-worker.ts starts the
 * thread, and thread-run.ts executes each *run*, that is, each statement or part of one.
 *
 * The thread exits only after all runs have been interrupted and closed. Exiting while a statement
 * runs would abort the whole process.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { assertDefined } from '../../../base/assert.ts';
import { ORDINAL_CACHE_BYTES_MAX, ORDINAL_CACHE_SHARE } from '../../../base/limits/query.ts';
import { UNLOAD_DISK_BYTES_MAX, UNLOAD_DISK_SHARE_MAX } from '../../../base/limits/unload.ts';
import { EngineError, openEngine } from '../../../engine/api.ts';
import { nodeDisk } from '../../../host/files/node-disk.ts';
import { collectGarbageAfter } from '../../../host/memory/garbage-collection.ts';
import { systemMemory } from '../../../host/memory/process-memory.ts';
import { joinMemoryBudget } from '../../../host/memory/thread-memory.ts';
import { boundBacktracking, saveCompileCache } from '../../../host/process/compiler.ts';
import { post } from '../../../host/threads/thread-messages.ts';
import { giveWay } from '../../../host/threads/thread-priority.ts';
import { PinClient, SummaryCache } from '../../../magnetic/api.ts';
import { imageMemory, Slabs } from '../../../memory/api.ts';
import { OrdinalCache, TileDictionaries, ZONE_MAPS } from '../../../scan/api.ts';
import { registerFunctions } from '../../functions/register-functions.ts';
import type { FilesLocation } from '../../results/files/files-task.ts';
import { SparePages } from '../../results/page-buffer.ts';
import { ThreadRun } from './thread-run.ts';
import type { FromWorker, ToWorker, WorkerSettings } from './worker-protocol.ts';

const port = assertDefined(parentPort, 'the port of a query worker');
const settings = workerData as WorkerSettings;
const ceiling = new Float64Array(settings.memoryCeiling);
const slabs = new Slabs();
const dictionaries = new TileDictionaries();
const pages = new SparePages();
const spillLimit = new Float64Array(settings.spillLimit);
const files: FilesLocation = {
  disk: nodeDisk,
  directory: `${settings.tempDir}-files`,
  bytesMax: () => Math.min(UNLOAD_DISK_BYTES_MAX, (spillLimit[0] ?? 0) * UNLOAD_DISK_SHARE_MAX),
  takenBytes: 0,
};
const runs = new Map<number, ThreadRun>();
const pinClients = new Map<number, PinClient>();

// Lower the thread's priority before DuckDB starts its own threads, which inherit it.
giveWay();
const engine = await openEngine({
  memoryLimitBytes: settings.memoryBytesMax,
  threads: settings.threads,
  threadsMax: settings.threadsMax,
  tempDirectory: settings.tempDir,
  spillLimit: settings.spillLimit,
  spillTaken: () => files.takenBytes,
  allowedDirectories: settings.allowedDirectories,
});
// SQL functions call this check before they build a large value (memory-watch.ts).
registerFunctions(engine, (bytes) => {
  if (systemMemory.residentBytes() + bytes <= (ceiling[0] ?? 0)) return;
  throw new EngineError('out-of-memory', 'the process holds as much memory as it may');
});

const summaries = new SummaryCache(settings.summaryBytesMax);
const ordinals = new OrdinalCache(
  Math.min(ORDINAL_CACHE_BYTES_MAX, settings.memoryBytesMax * ORDINAL_CACHE_SHARE),
);
const thread = { engine, slabs, dictionaries, summaries, ordinals, pages, files };
joinMemoryBudget('query', {
  engine,
  caches: { summary_cache: summaries, zone_map_cache: ZONE_MAPS, ordinal_cache: ordinals },
});

/** Sends a message to the main thread. The buffers of `memory` are transferred, not copied. */
function send(message: FromWorker, memory: readonly ArrayBufferView[] = []): void {
  post(port, message, memory);
}

async function handle(message: ToWorker): Promise<void> {
  switch (message.kind) {
    case 'run':
      start(message);
      return;
    case 'pins':
      pinClients.get(message.run)?.receive(message.response);
      return;
    case 'page':
      await makePage(message.run, assertDefined(runs.get(message.run), 'a run'), message.request);
      return;
    case 'cancel':
      await end(message.run);
      return;
    case 'memory':
      pages.add(message.memory);
      return;
    case 'ping':
      send({ kind: 'pong' });
      return;
    case 'stop':
      await Promise.all([...runs.keys()].map(end));
      await engine.close();
      port.close();
      return;
  }
}

function start({ run, work, ...message }: Extract<ToWorker, { readonly kind: 'run' }>): void {
  for (const slab of message.slabs) slabs.add(slab);
  if (message.pinsObjects) {
    pinClients.set(run, new PinClient((request) => send({ kind: 'pins', run, request })));
  }
  runs.set(run, new ThreadRun(thread, work, pinClients.get(run)?.pinObject));
}

/**
 * Computes and sends the next page. The run ends if that is the last, or if it fails or gives up.
 */
async function makePage(
  run: number,
  threadRun: ThreadRun,
  request: Parameters<ThreadRun['page']>[0],
): Promise<void> {
  const result = await threadRun.page(request);
  if (result.kind !== 'page') {
    send(result.kind === 'failed' ? { ...result, run } : { kind: 'page', run, page: undefined });
    await end(run);
    return;
  }
  const { rows, read } = result.page;
  const images = read?.tiles.flatMap(({ image }) => (image ? imageMemory(image) : [])) ?? [];
  const blocks = [read?.blocks, read?.column?.chunks, read?.column?.pages].flatMap(
    (all) => all ?? [],
  );
  send({ kind: 'page', run, page: result.page }, [rows, ...blocks, ...images]);
  if (result.page.last) await end(run);
}

/** Closes a run only once, even if a cancel races with the last page. */
async function end(run: number): Promise<void> {
  const threadRun = runs.get(run);
  if (!threadRun) return;
  runs.delete(run);
  await threadRun.close();
  pinClients.delete(run);
  ordinals.trim();
  send({ kind: 'ended', run });
}

port.on('message', (message: ToWorker) => void handle(message));
saveCompileCache();
boundBacktracking();
send({ kind: 'ready' });
// Loading modules has nearly filled the initial heap. Collect now, so that the first query does not
// have to.
collectGarbageAfter(0);
