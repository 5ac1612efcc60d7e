/**
 * `tessera demo`: loads tables shaped like AWS's sample databases, plus one sample of this host's
 * metrics. With `--live` it keeps sampling the host every second until Ctrl+C.
 *
 * All data goes through the regular write API.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import { OWN_COMMAND } from '../../host/process/own-command.ts';
import { findServer, printTarget, writeClient } from '../client.ts';
import { ensureDatabase } from '../ensure-database.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import { explainFailure } from '../explain-failure.ts';
import type { DemoFlags } from '../flags.ts';
import { HOST_TABLE, HostSampler } from './host-sampler.ts';
import { loadTables } from './load-tables.ts';
import { SAMPLE_DATABASE, sampleTables } from './sample-tables.ts';
import { ensureTable, writeAll } from './write.ts';

const HOURS_MAX = 24;
const SAMPLE_INTERVAL_MS = 1000;

export async function demo(flags: DemoFlags): Promise<void> {
  const hours = Number(flags.hours);
  if (!Number.isInteger(hours) || hours < 1 || hours > HOURS_MAX) {
    const message = `--hours is '${flags.hours}'; expected a whole number from 1 to ${HOURS_MAX}`;
    exitWith(new CommandError(EXIT.usage, message));
  }
  const server = findServer(flags, 'WRITE');
  try {
    printTarget(server);
    const client = writeClient(server);
    await ensureDatabase(client, SAMPLE_DATABASE);
    await loadTables(client, sampleTables(hours));
    await ensureTable(client, { database: SAMPLE_DATABASE, table: HOST_TABLE });
    const sampler = new HostSampler();
    await writeSample(client, sampler);
    process.stderr.write(QUERIES);
    if (flags.live) await sampleOn(client, sampler);
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}

async function sampleOn(client: TimestreamWriteClient, sampler: HostSampler): Promise<void> {
  const stopped = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => stopped.abort());
  }
  const table = `${SAMPLE_DATABASE}.${HOST_TABLE}`;
  process.stderr.write(`Sampling this host into ${table}; Ctrl+C stops.\n`);
  let samples = 0;
  while (!stopped.signal.aborted) {
    const startedMs = Date.now();
    samples += await writeSample(client, sampler);
    if (process.stderr.isTTY) process.stderr.write(`\r${samples} records `);
    const restMs = Math.max(0, SAMPLE_INTERVAL_MS - (Date.now() - startedMs));
    await sleep(restMs, undefined, { signal: stopped.signal }).catch(() => {});
  }
  process.stderr.write(`\n${samples} records written.\n`);
}

/** Writes one sample, and returns its number of records. */
async function writeSample(client: TimestreamWriteClient, sampler: HostSampler): Promise<number> {
  const { dimensions, records } = await sampler.sample(Date.now());
  await writeAll(client, { database: SAMPLE_DATABASE, table: HOST_TABLE, dimensions, records });
  return records.length;
}

const QUERIES = `
Try:
  ${OWN_COMMAND} query "SELECT BIN(time, 5m) AS t, ROUND(AVG(measure_value::double), 2) AS cpu
    FROM ${SAMPLE_DATABASE}.DevOps WHERE measure_name = 'cpu_utilization' AND time > ago(1h)
    GROUP BY BIN(time, 5m) ORDER BY t"
  ${OWN_COMMAND} query "SELECT time, core, user_percent FROM ${SAMPLE_DATABASE}.${HOST_TABLE}
    WHERE measure_name = 'cpu' ORDER BY time DESC, core LIMIT 20"
  ${OWN_COMMAND} demo --live     keeps sampling this host every second

`;
