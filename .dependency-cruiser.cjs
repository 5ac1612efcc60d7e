/**
 * The import layers of ARCHITECTURE.md, from the lowest to the highest. A module imports only from
 * lower layers, and from another folder only its api.ts. `base`, `host`, `http` and `server` are
 * open, and tests may import anything.
 */
const LAYERS = [
  ['base'],
  ['host'],
  ['codecs'],
  ['substrate', 'engine'],
  ['tiles', 'import'],
  ['catalog'],
  ['memory', 'magnetic'],
  ['operators'],
  ['ingest', 'scan'],
  ['promql'],
  ['query'],
  ['maintenance', 'cells', 'cluster', 'access', 'backup'],
  ['mutations', 'bulk'],
  ['transactions'],
  ['statements', 'views'],
  ['jobs'],
  ['http'],
  ['api'],
  ['server'],
  ['cli'],
];

const NOT_A_TEST = '\\.(test|bench)\\.ts$';

/** No folder imports from a higher layer, or from another folder of its own layer. */
const upwards = LAYERS.slice(0, -1).flatMap((layer, level) =>
  layer.map((directory) => ({
    name: `${directory}-imports-only-downwards`,
    severity: 'error',
    from: { path: `^src/${directory}/`, pathNot: NOT_A_TEST },
    to: {
      path: [
        ...LAYERS.slice(level + 1).flat(),
        ...layer.filter((neighbour) => neighbour !== directory),
      ].map((other) => `^src/${other}/`),
    },
  })),
);

/** Modules of other folders import only the api.ts of a folder. */
const entryPoints = LAYERS.flat()
  .filter((directory) => !['base', 'host', 'http', 'server'].includes(directory))
  .map((directory) => ({
    name: `${directory}-is-entered-by-its-api`,
    severity: 'error',
    from: { path: '^src/[^/]+/', pathNot: [NOT_A_TEST, `^src/${directory}/`] },
    to: { path: `^src/${directory}/`, pathNot: ['/api\\.ts$'] },
  }));

/** The subdirectories of `query`. Each imports only from those before it. */
const QUERY_STAGES = [
  'parse',
  'analyse|functions',
  'edit',
  'plan',
  'lower',
  'results',
  'resolve',
  'physical',
  'execute/run',
  'execute/prepare',
  'execute/service|execute/threads',
];

/** The same for `scan`. */
const SCAN_STAGES = [
  'kernel',
  'read',
  'execute',
  'select',
  'cache',
  'lookup',
  'remote',
  'snapshot',
];

/** The same for `query/physical`, whose other files come after these. */
const PHYSICAL_STAGES = ['rules', 'choose', 'explain'];

function oneWay(root, stages) {
  return stages.slice(0, -1).map((stage, at) => ({
    name: `${stage.split(/\W/).join('-')}-imports-no-later-stage`,
    severity: 'error',
    from: { path: `^${root}/(${stage})/`, pathNot: NOT_A_TEST },
    to: { path: `^${root}/(${stages.slice(at + 1).join('|')})/` },
  }));
}

const PURE =
  '^src/(base|codecs/(arrow|columns|compression|csv|line-protocol|parquet/untrusted|text|xlsx)|tiles|import|operators|query/(parse|analyse|plan|lower|physical))/';

module.exports = {
  forbidden: [
    ...upwards,
    ...entryPoints,
    ...oneWay('src/query', QUERY_STAGES),
    ...oneWay('src/query/physical', PHYSICAL_STAGES),
    ...oneWay('src/scan', SCAN_STAGES),
    {
      name: 'pure-code-does-no-io',
      comment: 'These folders use no module of Node.js.',
      severity: 'error',
      from: { path: PURE, pathNot: NOT_A_TEST },
      to: { dependencyTypes: ['core'] },
    },
    {
      name: 'only-the-substrate-and-the-endpoints-touch-the-machine',
      severity: 'error',
      from: {
        path: '^src/',
        pathNot: [
          NOT_A_TEST,
          '^src/(host|substrate|engine|http|api/(timestream|s3|iam)|server|cli)/',
          '^src/[^/]+\\.ts$',
        ],
      },
      to: {
        dependencyTypes: ['core'],
        path: '^(node:)?(fs|fs/promises|net|http|https|child_process|os|dgram)$',
      },
    },
    {
      name: 'only-the-engine-knows-duckdb',
      severity: 'error',
      from: { path: '^src/', pathNot: ['^src/engine/', NOT_A_TEST] },
      to: { path: '@duckdb' },
    },
    { name: 'no-cycles', severity: 'error', from: { path: '^src/' }, to: { circular: true } },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: { extensions: ['.ts', '.js', '.json'] },
  },
};
