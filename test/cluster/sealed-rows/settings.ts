/** Settings of the members, on which the topics about sealed rows rely. */
import type { Zone } from '../../support/servers/nats-servers.ts';

/** The rows of each test fill several tiles of this size. */
export const TILE_ROWS = 500;
/** The member in this zone does not distribute queries. */
export const ALONE = 'c';
/** The member in this zone has no memory for the groups that others send. */
export const NARROW = 'b';

export const ARGS = ['--clock', 'manual', '--tile-rows', String(TILE_ROWS)];

export function argsOf(zone: Zone): readonly string[] {
  return [
    '--fragment-cells',
    zone === ALONE ? '1000000000' : '1000',
    ...(zone === NARROW ? ['--fragment-groups-limit', '2K'] : []),
  ];
}
