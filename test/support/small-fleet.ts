/** A fleet whose series are short in the objects of a server with tiles of 1000 rows. */
import { type Life, point, retention } from './life.ts';

const HOSTS = 250;
const READINGS = 44;
export const FLEET_ROWS = HOSTS * READINGS;

/** Backfills `life.fleet` with a value of 1 for each host and minute, and seals it. */
export async function loadFleet(life: Life): Promise<void> {
  const late = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
  await life.createTable('fleet', { ...retention(1, 30), ...late });
  const fromMs = (await life.now()) - 5 * 86_400_000;
  for (let reading = 0; reading < READINGS; reading++) {
    const timeMs = fromMs + reading * 60_000;
    const records = Array.from({ length: HOSTS }, (_, host) => point(`host-${host}`, timeMs, 1));
    await life.write('fleet', records);
    await life.advance('1s');
  }
  await life.advance('1h');
}

export async function sumOfFleet(life: Life): Promise<number> {
  return Number((await life.rows('SELECT sum(measure_value::bigint) FROM life.fleet')).flat()[0]);
}

export async function objectsOfAHost(life: Life): Promise<number> {
  const plan = await life.explain("SELECT * FROM life.fleet WHERE host = 'host-77'");
  return Number(/(\d+) of \d+ objects/.exec(plan)![1]);
}
