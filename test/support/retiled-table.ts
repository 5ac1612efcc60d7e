/** A small fleet whose rows a server with `--tile-rows 1000` has re-tiled. */
import { expect } from 'vitest';
import { type Life, point, retention } from './life.ts';

export const FLEET_TILE_ROWS = 1000;
export const FLEET_HOSTS = 200;
export const FLEET_READINGS = 24;
const MINUTE = 60_000;

export const hostOf = (number: number): string => `host-${String(number).padStart(3, '0')}`;

/** Writes the host's number for each host and minute, and resolves with the first time. */
export async function writeFleet(life: Life, table: string, magneticDays = 30): Promise<number> {
  await life.createTable(table, {
    ...retention(1, magneticDays),
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  const fromMs = (await life.now()) - FLEET_READINGS * MINUTE;
  for (let reading = 0; reading < FLEET_READINGS; reading++) {
    const record = (_: unknown, host: number) =>
      point(hostOf(host), fromMs + reading * MINUTE, host);
    await life.write(table, Array.from({ length: FLEET_HOSTS }, record));
  }
  return fromMs;
}

/** Advances the clock until the window is complete. */
export async function retile(life: Life, table: string): Promise<void> {
  await life.advance('3h');
  await life.advance('2d');
  await expectRetiled(life, table);
}

/** Checks that re-tiling has written most of the objects, and that a host prunes most of them. */
export async function expectRetiled(life: Life, table: string): Promise<void> {
  const objects = await life.rows(`SHOW OBJECTS FROM life.${table} WHERE host = '${hostOf(111)}'`);
  const count = (column: number) => objects.filter((row) => `${row.at(column)}` === 'true').length;
  expect(count(-2), 're-tiled objects').toBeGreaterThan(objects.length / 2);
  expect(count(-1), 'pruned objects').toBeGreaterThan(objects.length / 2);
}
