/**
 * `npm run bench -- backup [--rounds N]`
 *
 * Measures the overhead of continuous backup on writes, and the duration of a restore. Each round
 * writes 500,000 records.
 *
 * Two servers receive the same load concurrently, so that other work on the machine affects both
 * equally. One of them backs up to a directory. CPU time covers all background work, including the
 * backup.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { numberFlag } from './lib/flags.ts';
import { sendAll } from './lib/load.ts';
import { describeMachine } from './lib/machine.ts';
import { RequestSource } from './lib/request-source.ts';
import { BenchServer, logBytes } from './lib/server.ts';
import { RECORDS_PER_REQUEST } from './lib/signed-requests.ts';

const ROUNDS = numberFlag('rounds', 19);
const REQUESTS = 5000;
const CONNECTIONS = 16;
/** Time to wait for the backup to catch up. */
const COPIED_MS = 6000;
const PROGRAM = join(process.cwd(), 'bin', 'tessera.cjs');
const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));

interface Side {
  readonly server: BenchServer;
  readonly source: RequestSource;
}

async function start(dataDir: string, options: readonly string[]): Promise<Side> {
  const server = await BenchServer.start(dataDir, options);
  await server.call('CreateDatabase', { DatabaseName: 'bench' });
  await server.call('CreateTable', {
    DatabaseName: 'bench',
    TableName: 'cpu',
    RetentionProperties: {
      MemoryStoreRetentionPeriodInHours: 24,
      MagneticStoreRetentionPeriodInDays: 30,
    },
  });
  return { server, source: new RequestSource(server.target) };
}

/** Runs a command and returns its CPU time, as reported by the shell's `times`. */
function cpuSecondsOf(command: readonly string[]): number {
  const script = '"$@" >&2 && times';
  const { status, stdout, stderr } = spawnSync('sh', ['-c', script, 'sh', ...command], {
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(stderr);
  const ofChildren = stdout.trim().split('\n')[1] ?? '';
  const times = [...ofChildren.matchAll(/(\d+)m([\d.]+)s/g)];
  return times.reduce(
    (sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds),
    0,
  );
}

console.log(`machine   ${describeMachine()}`);
try {
  const backup = `${directory}/backup`;
  const without = await start(`${directory}/without`, []);
  const withBackup = await start(`${directory}/with`, ['--backup', backup]);
  const sides = [without, withBackup];
  const write = async (rounds: number): Promise<readonly number[]> => {
    for (let round = 0; round < rounds; round++) {
      const loads = sides.map(
        ({ server, source }) => [server.port, source.next(REQUESTS)] as const,
      );
      await Promise.all(loads.map(([port, requests]) => sendAll(port, requests, CONNECTIONS)));
    }
    await sleep(COPIED_MS);
    return sides.map(({ server }) => server.cpuSeconds());
  };
  // The first round warms up the JIT compiler.
  const before = await write(1);
  const records = ROUNDS * REQUESTS * RECORDS_PER_REQUEST;
  const [plain, backed] = (await write(ROUNDS)).map((cpu, at) => records / (cpu - before[at]!));
  const cost = 100 * (1 - (backed ?? 0) / (plain ?? 1));
  const bytes = await withBackup.server.metric('tessera_backup_copied_bytes_total');
  const share = bytes / logBytes(`${directory}/with`);
  console.log(
    `write     ${Math.round(plain ?? 0)} records per CPU-second, with a backup ` +
      `${Math.round(backed ?? 0)}: ${cost.toFixed(1)} % less; ` +
      `${share.toFixed(2)} bytes copied for each byte of the log`,
  );
  await withBackup.server.stop('SIGTERM');
  await without.server.stop('SIGTERM');
  const fromMs = performance.now();
  const command = ['backup', 'restore', backup, '--into', `${directory}/restored`];
  const cpuSeconds = cpuSecondsOf([process.execPath, PROGRAM, ...command]);
  const seconds = (performance.now() - fromMs) / 1000;
  const rows = withBackup.source.written * RECORDS_PER_REQUEST;
  console.log(
    `restore   ${rows} records in ${seconds.toFixed(1)} s and ${cpuSeconds.toFixed(1)} CPU-seconds`,
  );
} finally {
  rmSync(directory, { recursive: true, force: true });
}
