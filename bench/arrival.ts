/**
 * `npm run bench -- arrival [--rows 250000,1000000] [--batch 10000]`
 *
 * Measures the server's CPU time per row for different arrival orders. Most writers send the oldest
 * rows first; exports and programs that page backwards send the newest first.
 *
 * Oldest first is the baseline. The last case rewrites the baseline's rows with new values. Running
 * several sizes shows how the cost scales.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { numberFlag, textFlag } from './lib/flags.ts';
import { cpuSeconds, describeMachine } from './lib/machine.ts';
import { BenchServer } from './lib/server.ts';

const SIZES = (textFlag('rows') ?? '250000,1000000').split(',').map(Number);
const BATCH = numberFlag('batch', 10_000);
const HOSTS = 100;
const INTERVAL_NANOS = 1_000_000_000n;
const DATABASE = 'arrival';
/** A prime that divides none of the sizes, so that its multiples visit each position once. */
const SCATTER = 48_271;

interface Position {
  readonly host: number;
  /** Index of the row among the rows of its host, in time order. */
  readonly at: number;
}

/** Each arrival order maps the n-th of `rows` rows to its host and time index. */
const ORDERS: Readonly<Record<string, (n: number, rows: number) => Position>> = {
  'oldest first': (n) => ({ host: n % HOSTS, at: Math.floor(n / HOSTS) }),
  'newest first': (n, rows) => ({ host: n % HOSTS, at: Math.floor((rows - 1 - n) / HOSTS) }),
  'host by host': (n, rows) => ({
    host: Math.floor((n * HOSTS) / rows),
    at: n % (rows / HOSTS),
  }),
  scattered: (n, rows) => ({
    host: n % HOSTS,
    at: (Math.floor(n / HOSTS) * SCATTER) % (rows / HOSTS),
  }),
  'oldest first, again': (n) => ({ host: n % HOSTS, at: Math.floor(n / HOSTS) }),
};

console.log(`machine   ${describeMachine()}`);
const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
/** Counts all rows sent, so that a rewritten row gets different values. */
let values = 0;
const end = (BigInt(Date.now()) * 1_000_000n) / INTERVAL_NANOS;
const server = await BenchServer.start(join(directory, 'data'));
try {
  await post(`/query?q=${encodeURIComponent(`CREATE DATABASE ${DATABASE}`)}`, '');
  for (const rows of SIZES) {
    let usual = 0;
    for (const [name, positionOf] of Object.entries(ORDERS)) {
      const table = `${name.replace(', again', '').replaceAll(' ', '_')}_${rows}`;
      const from = cpuSeconds(server.pid);
      for (let n = 0; n < rows; n += BATCH) {
        await post(`/api/v2/write?bucket=${DATABASE}`, lines(table, n, rows, positionOf));
      }
      const micros = ((cpuSeconds(server.pid) - from) * 1e6) / rows;
      usual ||= micros;
      const ratio = (micros / usual).toFixed(1);
      console.log(`${rows} rows, ${name}: ${micros.toFixed(2)} µs each, ${ratio} times the first`);
    }
  }
} finally {
  await server.stop('SIGTERM');
  rmSync(directory, { recursive: true, force: true });
}

function lines(
  table: string,
  from: number,
  rows: number,
  positionOf: (typeof ORDERS)[string],
): string {
  const text: string[] = [];
  for (let n = from; n < Math.min(rows, from + BATCH); n++) {
    const { host, at } = positionOf(n, rows);
    const time = (end - BigInt(rows / HOSTS - at)) * INTERVAL_NANOS;
    text.push(`${table},host=host_${host} cpu=${values++ % 97},free=${n % 1000}i ${time}`);
  }
  return text.join('\n');
}

async function post(path: string, body: string): Promise<void> {
  const { host, accessKeyId, secretAccessKey } = server.target;
  const response = await fetch(`http://${host}${path}`, {
    method: 'POST',
    headers: { authorization: `Token ${accessKeyId}:${secretAccessKey}` },
    body,
  });
  if (!response.ok) throw new Error(await response.text());
}
