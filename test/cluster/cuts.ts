/**
 * Network partitions between the processes of a cluster. The last letter of a process name is its
 * zone.
 */
import type { Zone } from '../support/servers/nats-servers.ts';

export interface Cut {
  readonly isCut: (from: string, to: string) => boolean;
  /** The zone whose member reaches too few others to serve any request. */
  readonly lonely?: Zone;
  /** Whether connections have been dropped by the time the partition heals. */
  readonly givenUp: boolean;
}

const isNats = (name: string) => name.startsWith('nats');
const zoneOf = (name: string) => name.at(-1) ?? '';
/** Whether a connection is between `zone` and another one. Clients are in no zone. */
const isBetween = (zone: Zone, from: string, to: string) =>
  from !== '' && (zoneOf(from) === zone) !== (zoneOf(to) === zone);

export const CUTS: readonly (readonly [string, Cut])[] = [
  [
    'a member is cut off from everything',
    { isCut: (...ends) => ends.includes('member-b'), lonely: 'b', givenUp: false },
  ],
  [
    'a NATS server is cut off from the others, and not from members',
    { isCut: (from, to) => isNats(from) && isNats(to) && isBetween('c', from, to), givenUp: true },
  ],
  [
    'a zone is cut off from the others',
    { isCut: (from, to) => isBetween('a', from, to), lonely: 'a', givenUp: true },
  ],
  [
    'two zones do not reach each other, and both reach the third',
    {
      isCut: (from, to) => isBetween('b', from, to) && isBetween('c', from, to),
      givenUp: false,
    },
  ],
  [
    'a zone hears the others, and is not heard',
    { isCut: (from, to) => isBetween('b', from, to) && zoneOf(from) === 'b', givenUp: false },
  ],
];
