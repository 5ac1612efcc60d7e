/**
 * The campaigns of a soak. Each has a share of the time, and jobs that it runs in turn. A job has
 * arguments for Vitest, and may have settings and a version of Node for the servers it starts.
 *
 * The jobs are repeated with further seeds, unless the campaign `isFinite`. `jobs` is given the
 * campaign's time in seconds, which is negative if earlier campaigns have overrun the whole soak.
 */

const job = (args, settings = {}, node = undefined) => ({ args: args.split(' '), settings, node });
const parts = (count) => Array.from({ length: count }, (_, at) => `${at + 1}/${count}`);

const OLDEST_NODE = '20.19.0';
/** Starting a cluster, recovering from the last fault and comparing all rows take about this long. */
const CLUSTER_OVERHEAD_SECONDS = 45;

export const CAMPAIGNS = [
  {
    name: 'injected-bugs',
    share: 5,
    isFinite: true,
    jobs: () => parts(9).map((part) => job('test/soak/injected-bugs', { TESSERA_BUGS: part })),
  },
  {
    name: 'node-versions',
    share: 5,
    isFinite: true,
    jobs: () => [
      ...parts(3).map((part) => job(`e2e/queries e2e/storage --shard=${part}`, {}, OLDEST_NODE)),
      ...[OLDEST_NODE, '22.24.0', '24.24.0'].map((node) => job('e2e/server/server', {}, node)),
    ],
  },
  {
    name: 'simulations',
    share: 4,
    jobs: () => [
      job('test/sim/cell/cells', { TESSERA_CELL_STEPS: '100' }),
      job('test/sim/lifecycle', { TESSERA_SIM_STEPS: '600' }),
      job('test/sim/cell/inserts test/sim/cell/retiling test/sim/replicas', {
        TESSERA_CELL_STEPS: '60',
      }),
    ],
  },
  {
    name: 'differential',
    share: 2,
    jobs: () => [job('test/differential/differential.slow')],
  },
  { name: 'fuzzing', share: 1, jobs: () => [job('test/fuzz/', { TESSERA_FUZZ_SECONDS: '45' })] },
  {
    name: 'crashes',
    share: 2,
    jobs: () => [
      job('test/crash/', { TESSERA_CRASHES: '60' }),
      job('e2e/storage/crash linux/power-cuts', {
        TESSERA_CRASH_ROUNDS: '20',
        TESSERA_POWER_CUTS: '4',
      }),
    ],
  },
  {
    name: 'models',
    share: 3,
    jobs: () => [
      job('test/slow/backup-model', { TESSERA_BACKUP_RUNS: '3' }),
      job('e2e/views/views-model'),
      job('e2e/statements/statement-model'),
      job('e2e/statements/concurrent-statements sim/cell/concurrent'),
      job('operations/backup.test operations/restore-table'),
    ],
  },
  {
    name: 'properties',
    share: 3,
    jobs: () =>
      parts(4).map((part) =>
        job(`.property.test jetstream-faults written-tables --shard=${part}`, {
          TESSERA_TABLES: '3000',
          TESSERA_DAMAGED_FILES: '1000',
        }),
      ),
  },
  {
    name: 'endurance',
    share: 10,
    isFinite: true,
    jobs: (seconds) =>
      ['server', 'cluster'].map((kind) =>
        job('test/soak/endurance', {
          TESSERA_ENDURANCE_OF: kind,
          TESSERA_ENDURANCE_SECONDS: Math.max(1, seconds).toFixed(0),
        }),
      ),
  },
  {
    name: 'cluster-faults',
    share: 5,
    isFinite: true,
    jobs(seconds) {
      const TESSERA_CLUSTER_SECONDS = Math.max(10, seconds - CLUSTER_OVERHEAD_SECONDS).toFixed(0);
      return [job('test/soak/random-faults', { TESSERA_CLUSTER_SECONDS })];
    },
  },
];
