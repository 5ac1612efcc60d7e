/** Members whose logs of rows vanish say so. They neither begin anew nor answer without the rows. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { seededRandom } from '../../support/seeded-random.ts';
import { SimCell, ZONES } from './sim-cell.ts';
import { type CellGround, leaveGround, newGround } from './sim-ground.ts';
import { SimSdk } from './sim-sdk.ts';
import { TableClients } from './table-clients.ts';

const SHARDS = [0, 1, 2, 3];
/** Queries are refused after twelve seconds. */
const ANSWER_MS_MAX = 20_000;

let ground: CellGround;
const logged: string[] = [];
beforeAll(async () => {
  const log = (_member: string, _level: string, what: unknown) =>
    logged.push(`${(what as { readonly err?: Error }).err?.message}`);
  ground = await newGround({ seed: 1, log, notify: () => {} });
}, 60_000);
afterAll(() => leaveGround(ground));

test('members do without a log of rows that has vanished', { timeout: 120_000 }, async () => {
  const { time, nats } = ground;
  const random = seededRandom(1);
  const cell = new SimCell(ground, () => {});
  await cell.settle();
  const sdk = new SimSdk({ time, random, door: () => cell.doorFor(random), tell: () => {} });
  const clients = new TableClients(sdk);
  await time.until(clients.begin(), ANSWER_MS_MAX);
  const refusal = async () => {
    const body = Buffer.from(JSON.stringify({ QueryString: 'SELECT count(*) FROM sim.cell' }));
    const asked = cell.doorFor(random)!.ask('Query', body, new AbortController().signal);
    return (await time.until(asked, ANSWER_MS_MAX)).status;
  };
  expect(await refusal()).toBe(200);
  for (const shard of SHARDS) nats.vanish(`shard-${shard}`, time.nowMs);
  await time.until(time.sleep(ANSWER_MS_MAX), 2 * ANSWER_MS_MAX);
  expect(await refusal()).toBe(503);
  expect(logged.join('\n')).toContain('the log of rows is not complete: its NATS streams are gone');
  // Members that have started since know nothing of the rows.
  for (const zone of ZONES) {
    cell.kill(zone);
    cell.start(zone);
  }
  await time.until(time.sleep(ANSWER_MS_MAX), 2 * ANSWER_MS_MAX);
  expect(cell.members).toEqual([]);
  cell.end();
});
