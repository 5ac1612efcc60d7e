/**
 * A worker thread that requests `/health` continuously and keeps the longest latency in shared
 * memory. It has its own thread so that the load generator does not delay it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { workerData } from 'node:worker_threads';
import { Connection } from '../lib/load.ts';

const INTERVAL_MS = 10;

const { port, longestMs } = workerData as { port: number; longestMs: Float64Array };
const head = Buffer.from('GET /health HTTP/1.1\r\nhost: 127.0.0.1\r\n\r\n');
const connection = await Connection.open(port);
for (;;) {
  const fromMs = performance.now();
  await connection.send({ head, body: Buffer.alloc(0) });
  longestMs[0] = Math.max(longestMs[0] ?? 0, performance.now() - fromMs);
  await sleep(INTERVAL_MS);
}
