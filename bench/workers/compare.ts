/** Compares the CPU time of a query on a member with workers with that on the member alone. */
import { setTimeout as sleep } from 'node:timers/promises';
import { sumOf } from '../../src/base/numbers/arithmetic.ts';
import { metricOf } from '../../test/support/servers/metric-of.ts';
import { recordFigures } from '../lib/figures.ts';
import { cpuSeconds, median } from '../lib/machine.ts';

export interface Process {
  readonly pid: number;
  readonly url: string;
}

export interface Run {
  /** Undefined if the query was refused for its memory. */
  readonly result: string | undefined;
  /** For each process, without what it uses at rest. */
  readonly seconds: readonly number[];
}

/** A query is measured for this many turns, or until they have taken this long. */
const [TURNS_MAX, MEASURED_MS_MAX] = [5, 20_000];
/** The lowest of these samples counts, because a process also collects garbage while it rests. */
const [REST_SAMPLES, REST_MS] = [4, 2000];

export async function cpuOf(processes: readonly Process[], work: () => Promise<void>) {
  const before = processes.map(({ pid }) => cpuSeconds(pid));
  await work();
  return processes.map(({ pid }, at) => cpuSeconds(pid) - before[at]!);
}

/** Resolves with a function that runs a query, and measures these processes meanwhile. */
export async function meterOf(processes: readonly Process[]) {
  let atRest = processes.map(() => Infinity);
  for (let sample = 0; sample < REST_SAMPLES; sample++) {
    const seconds = await cpuOf(processes, () => sleep(REST_MS));
    atRest = atRest.map((least, at) => Math.min(least, seconds[at]!));
  }
  return async (query: () => Promise<unknown>): Promise<Run> => {
    const startMs = performance.now();
    let result: string | undefined;
    const all = await cpuOf(processes, async () => {
      result = await query().then(JSON.stringify, (error: Error) => {
        if (!/memory/.test(error.message)) throw error;
        return undefined;
      });
    });
    const rests = (performance.now() - startMs) / REST_MS;
    return { result, seconds: all.map((own, at) => own - rests * atRest[at]!) };
  };
}

/** The member is the first of the processes. */
export async function compare(
  row: string,
  processes: readonly Process[],
  runs: { readonly shared: () => Promise<Run>; readonly alone: () => Promise<Run> },
): Promise<void> {
  const received = () => metricOf([processes[0]!], 'tessera_query_fragments_received_bytes_total');
  // This fills the disk caches of the workers.
  await runs.shared();
  const turns = [];
  const untilMs = performance.now() + MEASURED_MS_MAX;
  while (turns.length < TURNS_MAX && performance.now() < untilMs) {
    const [alone, before] = [await runs.alone(), await received()];
    const { result, seconds } = await runs.shared();
    if (result === undefined || result !== (alone.result ?? result))
      throw new Error(`${row} differs`);
    const total = sumOf(seconds, (own) => own);
    turns.push({
      total,
      ratio: alone.result ? total / alone.seconds[0]! : Number.NaN,
      member: seconds[0]! / total,
      worker: Math.max(...seconds.slice(1)) / total,
      bytes: (await received()) - before,
    });
  }
  const cells = {
    'CPU, s': median(turns.map(({ total }) => total)),
    'times that of one process': median(turns.map(({ ratio }) => ratio)) || 'refused there',
    'member, %': Math.round(100 * median(turns.map(({ member }) => member))),
    'busiest worker, %': Math.round(100 * median(turns.map(({ worker }) => worker))),
    'kB received': Math.round(median(turns.map(({ bytes }) => bytes)) / 1000),
  };
  console.log(row.padEnd(24), JSON.stringify(cells));
  recordFigures({ table: 'workers', row, cells });
}
