/** The runs whose figures are published, in the order of the lines of the chart. */

export interface Run {
  /** The name of a benchmark, and its flags. */
  readonly command: string;
  /** The flags that override those for a rehearsal. */
  readonly small: string;
}

const QUESTIONS = 'questions --rows 10000000 --questions 12 --states memory,warm,constrained';

const SMALL_BY_COMMAND = {
  'dashboards --peers --hours 12 --magnetic --only victoria-metrics,questdb,chdb': '--hosts 10',
  'ingest --workloads records,lines,events --series 1000 --rows 1500000': '--rows 20000',
  'ingest --workloads remote-write --series 100000,1000000 --rows 12000000':
    '--series 10000 --rows 100000',
  'ingest --workloads otlp --series 100000 --rows 8000000': '--series 10000 --rows 100000',
  'loads --devices 2000 --live': '--rows 200000',
  'loads --devices 200000': '--devices 20000 --rows 200000',
  'migration --rows 100000000': '--rows 200000',
  [`${QUESTIONS} --seed 403`]: '--rows 100000',
  [`${QUESTIONS} --seed 404`]: '--rows 100000',
  'fleet --series 200000 --readings 64': '--series 12000 --readings 16',
  'cold --objects 12': '--objects 2 --object-rows 50000',
  'cold --objects 125': '--objects 6 --object-rows 50000',
  markets: '--quotes 160000,200000',
  'workers --cgroups': '--rows 800000 --object-rows 50000 --devices 200',
  retiling: '--rows 400000 --devices 20000 --tile-rows 20000',
  failovers: '--failures 6',
  'promql --series 100000': '--series 5000 --minutes 20',
  'metrics-history': '--samples 1000000,6000000',
  alerts: '--rules 100 --minutes 2',
  'small-requests --rounds 3': '--rounds 1 --requests 400',
  'overload --seconds 8 --over 5': '--seconds 1',
};

export const RUNS: readonly Run[] = Object.entries(SMALL_BY_COMMAND).map(([command, small]) => ({
  command,
  small,
}));
