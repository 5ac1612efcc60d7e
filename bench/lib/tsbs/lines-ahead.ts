/**
 * Generates line protocol for very large loads in a worker thread, while earlier batches are being
 * sent. The thread competes with the server for CPU, so throughput comparisons do not use it.
 */
import { on } from 'node:events';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { cpuRows, type DataScope } from './cpu-data.ts';
import { batches, lineOf } from './formats.ts';

/** Maximum number of queued request bodies, of about 4 MB each. */
const AHEAD_MAX = 60;

interface Order {
  readonly scope: DataScope;
  readonly fromMs: number;
  readonly lines: number;
  /** Number of bodies that the sender has consumed. */
  readonly taken: Int32Array;
}

/** Yields request bodies of `order.lines` lines each. */
export async function* linesAhead(order: Omit<Order, 'taken'>): AsyncGenerator<Buffer> {
  const taken = new Int32Array(new SharedArrayBuffer(4));
  const data: Order = { ...order, taken };
  const worker = new Worker(new URL(import.meta.url), { workerData: data });
  for await (const [body] of on(worker, 'message', { close: ['exit'] })) {
    yield Buffer.from((body as Uint8Array<ArrayBuffer>).buffer);
    Atomics.add(taken, 0, 1);
    Atomics.notify(taken, 0);
  }
}

function prepare({ scope, fromMs, lines, taken }: Order): void {
  let prepared = 0;
  const rows = cpuRows(scope, fromMs);
  for (const text of batches(rows, { count: lines, write: lineOf, separator: '' })) {
    for (let consumed = Atomics.load(taken, 0); prepared - consumed >= AHEAD_MAX;) {
      Atomics.wait(taken, 0, consumed);
      consumed = Atomics.load(taken, 0);
    }
    const body = new Uint8Array(text.length);
    // The lines are pure ASCII.
    Buffer.from(body.buffer).write(text, 'latin1');
    parentPort?.postMessage(body, [body.buffer]);
    prepared++;
  }
}

if (!isMainThread) prepare(workerData as Order);
