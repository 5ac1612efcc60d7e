/**
 * `npm run bench -- retiling [--rows 6000000] [--devices 100000] [--tile-rows 100000]`
 *
 * Measures what re-tiling costs an ingest member. Three clusters take the same rows at the same
 * time, so that changes in the machine's speed affect all. A member's CPU time covers its writes,
 * its seals and all later work on their objects.
 */
import { sumOf } from '../src/base/numbers/arithmetic.ts';
import { ColdMember } from '../test/support/servers/cold-member.ts';
import { metricOf } from '../test/support/servers/metric-of.ts';
import { startS3Server } from '../test/support/servers/s3-server.ts';
import { recordFigures } from './lib/figures.ts';
import { numberFlag } from './lib/flags.ts';
import { describeMachine } from './lib/machine.ts';
import { cpuOf, type Process } from './workers/compare.ts';

const DEVICES = numberFlag('devices', 100_000);
const READINGS = Math.floor(numberFlag('rows', 6_000_000) / DEVICES);
const ROWS = DEVICES * READINGS;
const FLAGS = ['--tile-rows', `${numberFlag('tile-rows', 100_000)}`, '--memory-limit', '2G'];
/** A member that stays compatible with this release does not re-tile. */
const HELD_BACK = ['--compatible-with', '0.4.0'];
const SETUPS = [
  { row: 'no re-tiling', isRetiled: false, hasWorker: true },
  { row: 're-tiling on a worker', isRetiled: true, hasWorker: true },
  { row: 're-tiling on the member', isRetiled: true, hasWorker: false },
];
/** The position of `retiled` in the rows of SHOW OBJECTS. */
const RETILED = 8;

console.log(`machine   ${describeMachine()}`);
const members: ColdMember[] = [];
try {
  const loads = [];
  for (const { isRetiled, hasWorker } of SETUPS) {
    const flags = isRetiled ? FLAGS : [...FLAGS, ...HELD_BACK];
    const member = await ColdMember.start(await startS3Server(), flags);
    members.push(member);
    member.store.latencyMs = 0;
    const workers = hasWorker ? [await member.startWorker('worker')] : [];
    loads.push(() => measure(member, workers, isRetiled));
  }
  for (const [at, cells] of (await Promise.all(loads.map((load) => load()))).entries()) {
    const { row } = SETUPS[at]!;
    console.log(row.padEnd(24), JSON.stringify(cells));
    recordFigures({ table: 'retiling', row, cells });
  }
} finally {
  for (const member of members) await member.parts.dispose();
}

async function measure(member: ColdMember, workers: readonly Process[], isRetiled: boolean) {
  const [own = 0, ...others] = await cpuOf([member.server, ...workers], () =>
    member.load({ devices: DEVICES, readings: READINGS, stepMs: 900_000 }),
  );
  const objects = await member.sql('SHOW OBJECTS FROM lab.hosts');
  if (objects.some((object) => object[RETILED] === 'true') !== isRetiled)
    throw new Error(`the table has ${isRetiled ? 'not ' : ''}been re-tiled`);
  return {
    'member, µs per row': (1e6 * own) / ROWS,
    'worker, µs per row': (1e6 * sumOf(others, Number)) / ROWS,
    'writes of a row': (await metricOf([member.server], 'tessera_seal_rows_written_total')) / ROWS,
  };
}
