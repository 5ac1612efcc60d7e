/** A small fleet whose rows a server with `--tile-rows 1000` has re-tiled. */
import { expect } from 'vitest';
import { type ClockedServer, point, retention } from '../servers/clocked-server.ts';

export const FLEET_TILE_ROWS = 1000;
export const FLEET_HOSTS = 200;
export const FLEET_READINGS = 24;
const MINUTE = 60_000;

export const hostOf = (number: number): string => `host-${String(number).padStart(3, '0')}`;

/** Writes the host's number for each host and minute, and resolves with the first time. */
export async function writeFleet(
  clocked: ClockedServer,
  table: string,
  magneticDays = 30,
): Promise<number> {
  await clocked.createTable(table, {
    ...retention(1, magneticDays),
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  const fromMs = (await clocked.now()) - FLEET_READINGS * MINUTE;
  for (let reading = 0; reading < FLEET_READINGS; reading++) {
    const record = (_: unknown, host: number) =>
      point(hostOf(host), fromMs + reading * MINUTE, host);
    await clocked.write(table, Array.from({ length: FLEET_HOSTS }, record));
  }
  return fromMs;
}

/** Advances the clock until the window is complete. */
export async function retile(clocked: ClockedServer, table: string): Promise<void> {
  await clocked.advance('3h');
  await clocked.advance('2d');
  await expectRetiled(clocked, table);
}

/** Checks that re-tiling has written most of the objects, and that a host prunes most of them. */
export async function expectRetiled(clocked: ClockedServer, table: string): Promise<void> {
  const objects = await clocked.rows(
    `SHOW OBJECTS FROM labs.${table} WHERE host = '${hostOf(111)}'`,
  );
  const count = (column: number) => objects.filter((row) => `${row.at(column)}` === 'true').length;
  expect(count(-2), 're-tiled objects').toBeGreaterThan(objects.length / 2);
  expect(count(-1), 'pruned objects').toBeGreaterThan(objects.length / 2);
}
