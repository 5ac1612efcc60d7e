/** The section on tests and fine tuning of the option table in options.ts. */
import { RESIDENT_TILES_MAX } from '../../base/limits/manifests.ts';

export const TUNING_OPTIONS = [
  {
    opens: 'Tests and fine tuning',
    name: 'clock',
    type: 'choice',
    choices: ['system', 'manual'],
    default: 'system',
    description: 'for tests: a manual clock is frozen until it is advanced',
  },
  {
    name: 'clock-start',
    type: 'integer',
    min: 0,
    max: 9_000_000_000_000,
    default: 0,
    description: 'where a manual clock starts, in milliseconds since 1970; 0 is the system time',
  },
  {
    name: 'tile-rows',
    type: 'integer',
    min: 16,
    max: 100_000_000,
    default: 2_000_000,
    description:
      'rows in a tile of the memory store before a new tile is started; up to 20 times as many with many short series',
  },
  {
    name: 'resident-tiles',
    type: 'integer',
    min: 0,
    max: RESIDENT_TILES_MAX,
    default: 20_000,
    description: 'tiles whose metadata stay in memory; older ones move to manifests beyond this',
  },
  {
    name: 'fragment-values',
    type: 'integer',
    min: 1,
    max: 1_000_000_000,
    default: 8_000_000,
    description:
      'magnetic store values per query fragment; a cluster distributes queries that read more',
  },
  {
    name: 'fragment-groups-limit',
    type: 'bytes',
    default: '128M',
    description:
      'maximum memory for the groups of a distributed query; a larger one is not distributed',
  },
  {
    name: 'query-parts',
    type: 'integer',
    min: 1,
    max: 64,
    default: 1,
    isRetired: true,
    description: 'deprecated and ignored; accepted for compatibility with earlier releases',
  },
  {
    name: 'crash-at',
    type: 'text',
    default: '',
    description: 'for tests: crash point in background work at which the process kills itself',
  },
] as const;
