/**
 * Measures the live memory of a server from the inside. The resident size cannot show a slow leak,
 * because garbage and the free pages of allocators make it vary by a hundred megabytes.
 *
 * live-memory.ts preloads this file into every thread of a server, and connects to the socket
 * `<pid>.sock` in the directory ENDURANCE_PROBES. Each thread then collects its garbage and reports
 * what is left. The main thread adds the figures of the native allocators, and answers with JSON.
 */
const { readFileSync } = require('node:fs');
const { createServer } = require('node:net');
const { join } = require('node:path');
const { setImmediate } = require('node:timers/promises');
const { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } = require('node:v8');
const { runInNewContext } = require('node:vm');
const { isMainThread, threadId } = require('node:worker_threads');

const FILES = join(process.env.ENDURANCE_PROBES, String(process.pid));
const channel = new BroadcastChannel('endurance-probe');
channel.unref();

/** The slabs and other shared memory that this thread has allocated, which V8 does not count. */
const shared = new Set();
globalThis.SharedArrayBuffer = new Proxy(SharedArrayBuffer, {
  construct(target, args) {
    const buffer = new target(...args);
    if (buffer.byteLength >= 2 ** 20) shared.add(new WeakRef(buffer));
    return buffer;
  },
});

let collect;

async function measureThread() {
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc');
  }
  // Native objects are released by callbacks after the first collection.
  collect();
  await setImmediate();
  collect();
  // Compiled code is left out. It grows for hours as functions get hot, but not with the data.
  const heapBytes = getHeapSpaceStatistics()
    .filter(({ space_name }) => !/code|trusted/.test(space_name))
    .reduce((sum, { space_used_size }) => sum + space_used_size, 0);
  const bufferBytes = getHeapStatistics().external_memory;
  let sharedBytes = 0;
  for (const each of shared) {
    if (each.deref() === undefined) shared.delete(each);
    else sharedBytes += each.deref().byteLength;
  }
  return { threadId, heapBytes, bufferBytes, sharedBytes };
}

let native;

function openNative() {
  const { dlopen } = require('node:ffi');
  const engine = /\/.*libduckdb\.so/.exec(readFileSync('/proc/self/maps', 'utf8'))[0];
  const c = dlopen('libc.so.6', {
    fopen: { arguments: ['string', 'string'], return: 'pointer' },
    fclose: { arguments: ['pointer'], return: 'i32' },
    malloc_info: { arguments: ['i32', 'pointer'], return: 'i32' },
  });
  const duckdb = dlopen(engine, {
    duckdb_je_mallctl: {
      arguments: ['string', 'buffer', 'buffer', 'buffer', 'u64'],
      return: 'i32',
    },
  });
  return { ...c.functions, mallctl: duckdb.functions.duckdb_je_mallctl };
}

/** Returns the bytes that are allocated with glibc's malloc, which include all buffers and slabs. */
function mallocBytes() {
  const file = native.fopen(`${FILES}.xml`, 'w');
  native.malloc_info(0, file);
  native.fclose(file);
  const totals = readFileSync(`${FILES}.xml`, 'latin1').split('</heap>').at(-1);
  const size = (type) => Number(new RegExp(`type="${type}"[^>]* size="(\\d+)"`).exec(totals)[1]);
  return size('current') - size('fast') - size('rest') + size('mmap');
}

/** Returns the bytes that are allocated with DuckDB's own copy of jemalloc. */
function engineBytes() {
  const [value, size] = [BigUint64Array.of(1n), BigUint64Array.of(8n)];
  // Writing the epoch refreshes the statistics.
  native.mallctl('epoch', null, null, value, 8n);
  const error = native.mallctl('stats.allocated', value, size, null, 0n);
  if (error !== 0) throw new Error(`mallctl() failed with ${error}`);
  return Number(value[0]);
}

function serve() {
  /** For each running thread, the function that takes its next report. */
  const threads = new Map();
  process.on('worker', (worker) => {
    const id = worker.threadId;
    worker.once('exit', () => {
      threads.get(id)?.();
      threads.delete(id);
    });
  });
  // A thread announces itself with a first message, because it misses requests until it has loaded.
  channel.onmessage = ({ data }) => {
    if (data.hasStarted) threads.set(data.threadId, undefined);
    else threads.get(data.threadId)?.(data);
  };
  const server = createServer(async (socket) => {
    const reports = [...threads.keys()].map((id) => new Promise((take) => threads.set(id, take)));
    channel.postMessage('measure');
    const all = [...(await Promise.all(reports)), await measureThread()].filter(Boolean);
    native ??= openNative();
    socket.end(
      JSON.stringify({ threads: all, mallocBytes: mallocBytes(), engineBytes: engineBytes() }),
    );
  });
  server.listen(`${FILES}.sock`).unref();
}

if (isMainThread) serve();
else {
  channel.onmessage = async ({ data }) => {
    if (data === 'measure') channel.postMessage(await measureThread());
  };
  channel.postMessage({ threadId, hasStarted: true });
}
