/** A fleet whose series are short in the objects of a server with tiles of 1000 rows. */
import { type ClockedServer, point, retention } from '../servers/clocked-server.ts';

const HOSTS = 250;
const READINGS = 44;
export const FLEET_ROWS = HOSTS * READINGS;

/** Backfills `labs.fleet` with a value of 1 for each host and minute, and seals it. */
export async function loadFleet(clocked: ClockedServer): Promise<void> {
  const late = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
  await clocked.createTable('fleet', { ...retention(1, 30), ...late });
  const fromMs = (await clocked.now()) - 5 * 86_400_000;
  for (let reading = 0; reading < READINGS; reading++) {
    const timeMs = fromMs + reading * 60_000;
    const records = Array.from({ length: HOSTS }, (_, host) => point(`host-${host}`, timeMs, 1));
    await clocked.write('fleet', records);
    await clocked.advance('1s');
  }
  await clocked.advance('1h');
}

export async function sumOfFleet(clocked: ClockedServer): Promise<number> {
  return Number(
    (await clocked.rows('SELECT sum(measure_value::bigint) FROM labs.fleet')).flat()[0],
  );
}

export async function objectsOfAHost(clocked: ClockedServer): Promise<number> {
  const plan = await clocked.explain("SELECT * FROM labs.fleet WHERE host = 'host-77'");
  return Number(/(\d+) of \d+ objects/.exec(plan)![1]);
}
