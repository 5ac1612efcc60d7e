/**
 * `npm run bench -- migration [--rows N,N…]`
 *
 * Moves a table from one server to another through UNLOAD, with `tessera import timestream`. That
 * includes verifying every cell on both sides. The yardstick is the same move by hand, without any
 * verification: one UNLOAD, and `tessera import` of its files. A second run must copy nothing. Each
 * step ends when the background work of the target has.
 */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../test/support/servers/tessera.ts';
import { recordFigures } from './lib/figures.ts';
import { listFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { childrenCpuSeconds, describeMachine } from './lib/machine.ts';
import type { BenchServer } from './lib/server.ts';
import { TABLES, writeHistory } from './loads/files.ts';
import { importFiles, rowsOf, settle, startServer } from './loads/tessera.ts';

console.log(`machine   ${describeMachine()}`);
for (const rows of (listFlag('rows') ?? [10_000_000, 100_000_000]).map(Number)) {
  await Harness.run(async ({ directory }) => {
    console.log(`data      ${rows} rows of 2000 devices`);
    const history = { rows, devices: 2000, measures: TABLES['readings']!, directory };
    await writeHistory({ ...history, order: 'time' }, ['parquet']);
    const source = await startServer(join(directory, 'source'));
    const target = await startServer(join(directory, 'target'));
    try {
      await importFiles(source, 'readings', join(directory, 'parquet'));
      await settle(source);
      await compare(source, target, directory, rows);
    } finally {
      await Promise.all([source.stop('SIGKILL'), target.stop('SIGKILL')]);
    }
  });
}

async function compare(source: BenchServer, target: BenchServer, directory: string, rows: number) {
  const bucket = join(directory, 'source', 'buckets', 'staging');
  mkdirSync(bucket, { recursive: true });
  const measure = async (name: string, work: () => Promise<unknown>, yardstick?: number) => {
    const use = () => [
      performance.now() / 1000,
      source.cpuSeconds(),
      target.cpuSeconds(),
      childrenCpuSeconds(),
    ];
    const before = use();
    await work();
    await settle(target);
    const [seconds = 0, ...cpu] = use().map((value, at) => value - before[at]!);
    const ratio = yardstick === undefined ? '' : `, ratio ${(seconds / yardstick).toFixed(2)}`;
    const [there, here, client] = cpu.map((each) => each.toFixed(0));
    console.log(
      `  ${name.padEnd(11)} ${seconds.toFixed(1)} s${ratio}; CPU of source ${there} s, of target ${here} s, of client ${client} s`,
    );
    return seconds;
  };
  const migrate = async (expected: RegExp) => {
    const sides = ['--source', source.url, '--endpoint', target.url];
    const places = ['--staging', 's3://staging', '--work', join(directory, 'work')];
    const { code, stderr } = await runCommand(['import', 'timestream', ...sides, ...places], {
      AWS_ACCESS_KEY_ID: source.target.accessKeyId,
      AWS_SECRET_ACCESS_KEY: source.target.secretAccessKey,
      TESSERA_ACCESS_KEY: target.target.accessKeyId,
      TESSERA_SECRET_KEY: target.target.secretAccessKey,
      AWS_EC2_METADATA_DISABLED: 'true',
    });
    assert.equal(code, 0, stderr);
    assert.match(stderr, expected);
  };
  const unload =
    "UNLOAD (SELECT * FROM bench.readings) TO 's3://staging/hand' WITH (format = 'PARQUET', compression = 'NONE')";
  const byHand =
    (await measure('UNLOAD', () => rowsOf(source, unload))) +
    (await measure('import', () => importFiles(target, 'by_hand', join(bucket, 'hand'))));
  rmSync(join(bucket, 'hand'), { recursive: true });
  const first = await measure('migration', () => migrate(/ equal\nCopied [1-9]/), byHand);
  const second = await measure('second run', () => migrate(/ equal\nCopied 0 rows/), byHand);
  const cells = {
    'by hand': byHand,
    migration: first,
    ratio: first / byHand,
    'second run': second,
  };
  recordFigures({ table: 'migration', row: `${rows / 1e6} million rows`, cells });
}
