/**
 * The dimensions and measures of the sample tables. They match the example queries in AWS's guide,
 * console and tools, and the sample dashboard of Grafana's data source, so copied queries return
 * rows.
 */
export type Thing = Readonly<{ [dimension: string]: string }>;

export interface Measure {
  readonly name: string;
  readonly type: 'DOUBLE' | 'BIGINT' | 'VARCHAR';
  readonly low: number;
  readonly high: number;
  /**
   * The dimension that holds the largest possible value. `low` and `high` are then shares of it.
   */
  readonly capacity?: string;
  /** The values of a VARCHAR measure other than a location. `low` and `high` index this list. */
  readonly texts?: readonly string[];
}

export interface Shape {
  readonly things: readonly Thing[];
  readonly measures: readonly Measure[];
  readonly intervalMs: number;
}

/** These hosts have the names that AWS's example queries ask for, as the first truck does. */
const NAMED_HOSTS = ['host-Hovjv', 'host-24Gju'];
/** This truck is about to run out of fuel, because some of the example queries look for that. */
export const DRY_TRUCK = '1234546363';
const SILOS = [
  'us-east-1-cell-1-silo-1',
  'ap-northeast-1-cell-1-silo-1',
  'ap-northeast-1-cell-5-silo-2',
];
const SERVICES = [
  {
    microservice_name: 'apollo',
    instance_type: 'r5.4xlarge',
    os_version: 'AL2',
    jdk_version: 'JDK_11',
  },
  {
    microservice_name: 'athena',
    instance_type: 'm5.8xlarge',
    os_version: 'AL2012',
    jdk_version: 'JDK_8',
  },
  {
    microservice_name: 'zeus',
    instance_type: 'm5.4xlarge',
    os_version: 'AL2',
    jdk_version: 'JDK_11',
  },
];
const END_STATES = [
  'SUCCESS_WITH_RESULT',
  'SUCCESS_WITH_NO_RESULT',
  'USER_ERROR',
  'INTERNAL_ERROR',
];

export const DEVOPS: Shape = {
  things: devOpsHosts(),
  measures: [
    { name: 'cpu_utilization', type: 'DOUBLE', low: 0, high: 100 },
    { name: 'memory_utilization', type: 'DOUBLE', low: 20, high: 95 },
    { name: 'network_bytes_in', type: 'DOUBLE', low: 0, high: 60_000 },
    { name: 'network_bytes_out', type: 'DOUBLE', low: 0, high: 60_000 },
  ],
  intervalMs: 30_000,
};

export const IOT: Shape = {
  things: trucks(),
  measures: [
    { name: 'speed', type: 'DOUBLE', low: 0, high: 90 },
    { name: 'load', type: 'DOUBLE', low: 0, high: 1, capacity: 'load_capacity' },
    { name: 'fuel-reading', type: 'DOUBLE', low: 0.12, high: 1, capacity: 'fuel_capacity' },
    { name: 'location', type: 'VARCHAR', low: 30, high: 48 },
  ],
  intervalMs: 60_000,
};

/** Instances of services, and the measures that their processes report. */
export const FLEET: readonly Shape[] = [
  {
    things: instances(['instance_type', 'os_version']),
    measures: [
      { name: 'cpu_user', type: 'DOUBLE', low: 0, high: 100 },
      { name: 'cpu_utilization', type: 'DOUBLE', low: 0, high: 100 },
      { name: 'cpu_system', type: 'DOUBLE', low: 0, high: 10 },
      { name: 'memory_used', type: 'DOUBLE', low: 0, high: 8000 },
      { name: 'memory_free', type: 'DOUBLE', low: 0, high: 8000 },
      { name: 'http_reqs', type: 'DOUBLE', low: 0, high: 100 },
    ],
    intervalMs: 120_000,
  },
  {
    things: instances(['jdk_version']).map((thing) => ({ ...thing, process_name: 'server' })),
    measures: [
      { name: 'gc_reclaimed', type: 'DOUBLE', low: 0, high: 100 },
      { name: 'gc_pause', type: 'DOUBLE', low: 0, high: 100 },
      { name: 'memory_free', type: 'DOUBLE', low: 0, high: 100 },
      { name: 'task_completed', type: 'BIGINT', low: 0, high: 500 },
      {
        name: 'task_end_state',
        type: 'VARCHAR',
        low: 0,
        high: END_STATES.length,
        texts: END_STATES,
      },
    ],
    intervalMs: 120_000,
  },
];

function devOpsHosts(): readonly Thing[] {
  const regions = ['us-east-1', 'us-east-2', 'us-west-2', 'eu-west-1'];
  return Array.from({ length: 20 }, (_, i) => {
    const region = regions[i % regions.length] ?? '';
    const zone = 'abcd'[Math.floor(i / regions.length) % 4] ?? 'a';
    const hostname = NAMED_HOSTS[i] ?? `host-${(i * 7919 + 104_729).toString(36).slice(-5)}`;
    return { region, az: `${region}${zone}`, hostname };
  });
}

function trucks(): readonly Thing[] {
  const models = [
    { make: 'Peterbilt', model: '359', fuel_capacity: '150', load_capacity: '1000' },
    { make: 'Peterbilt', model: '379', fuel_capacity: '100', load_capacity: '500' },
    { make: 'Kenworth', model: 'W925', fuel_capacity: '150', load_capacity: '1000' },
    { make: 'Ford', model: 'Bronco', fuel_capacity: '100', load_capacity: '500' },
  ];
  return Array.from({ length: 20 }, (_, i) => ({
    truck_id: String(1_234_546_252 + i * 37),
    fleet: i % 2 === 0 ? 'Alpha' : 'Beta',
    ...(models[i % models.length] ?? {}),
  }));
}

/** Three instances of each service in each silo. `described` names further dimensions. */
function instances(described: readonly (keyof (typeof SERVICES)[number])[]): readonly Thing[] {
  return SILOS.flatMap((silo) =>
    SERVICES.flatMap((service) =>
      [1, 2, 3].map((zone) => {
        const [cell = '', region = ''] = /^(.*)-cell-\d+/.exec(silo) ?? [];
        const { microservice_name } = service;
        return {
          region,
          cell,
          silo,
          availability_zone: `${region}-${zone}`,
          microservice_name,
          instance_name: `i-AUa00Zt2-${microservice_name}-000${zone - 1}.amazonaws.com`,
          ...Object.fromEntries(described.map((name) => [name, service[name]])),
        };
      }),
    ),
  );
}
