/** Starts a simulated cell and a client for a test that follows a script. Both end with the test. */
import { onTestFinished } from 'vitest';
import { seededRandom } from '../../support/seeded-random.ts';
import { testSeed } from '../../support/test-seed.ts';
import { SimCell, ZONES } from './sim-cell.ts';
import { type GroundOptions, leaveGround, newGround } from './sim-ground.ts';
import { SimSdk } from './sim-sdk.ts';

export async function scriptedCell(options: Pick<GroundOptions, 'avoidsBulkLoads'> = {}) {
  const random = seededRandom(testSeed);
  const ground = await newGround({ ...options, seed: testSeed, log: () => {}, notify: () => {} });
  const { time } = ground;
  const cell = new SimCell(ground, () => {});
  onTestFinished(async () => {
    cell.end();
    await leaveGround(ground);
  });
  await cell.settle();
  const sdk = new SimSdk({
    time,
    random,
    endpoint: () => cell.endpointFor(random),
    trace: () => {},
  });
  const run = (sql: string) => sdk.execute(sql, sdk.newToken());
  const one = async (sql: string) => (await sdk.query(sql))[0]?.[0];
  const pauseOne = (ms: number) => cell.processOf(ZONES[random.integer(ZONES.length)]!).pause(ms);
  return { ground, cell, random, time, sdk, run, one, pauseOne };
}
