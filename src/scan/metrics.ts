/** Defines metrics of the rows that processes of a cluster read for each other. */
import { Counter } from 'prom-client';
import type { Registry } from '../host/metrics/metrics.ts';

/** Counts the fragments that other processes read for this one. */
export interface RemoteFragmentMetrics {
  readonly parts: Counter<'outcome'>;
  readonly bytes: Counter;
  readonly hedges: Counter;
}

export function remoteFragmentMetrics(registry: Registry): RemoteFragmentMetrics {
  const registers = [registry];
  return {
    parts: new Counter({
      name: 'tessera_query_fragments_total',
      help:
        'Remote query fragments by outcome: answered, lost (and retried on the next ' +
        'process), or here (read locally because no other process was left).',
      labelNames: ['outcome'],
      registers,
    }),
    hedges: new Counter({
      name: 'tessera_query_fragments_hedged_total',
      help: 'Query fragments that were sent to a further process because the first was slow.',
      registers,
    }),
    bytes: new Counter({
      name: 'tessera_query_fragments_received_bytes_total',
      help: 'Bytes of groups that other processes have sent.',
      registers,
    }),
  };
}

/** Counts the fragments that this process reads for others. */
export interface FragmentRunnerMetrics {
  readonly objectFragments: Counter<'outcome'>;
  readonly hotFragments: Counter<'kind'>;
  readonly hotBytes: Counter;
  readonly waited: Counter;
}

export function fragmentRunnerMetrics(registry: Registry): FragmentRunnerMetrics {
  const registers = [registry];
  return {
    objectFragments: new Counter({
      name: 'tessera_fragments_run_total',
      help: 'Query fragments over objects read in this process: finished, failed or cancelled.',
      labelNames: ['outcome'],
      registers,
    }),
    hotFragments: new Counter({
      name: 'tessera_query_hot_fragments_sent_total',
      help: 'Generations read here for other members, sent as image (the rows) or as groups.',
      labelNames: ['kind'],
      registers,
    }),
    waited: new Counter({
      name: 'tessera_work_waiting_seconds_total',
      help:
        "Time that query fragments, and a worker's compactions, have waited for a thread. " +
        'Its rate is the average number that wait, by which workers can be scaled.',
      registers,
    }),
    hotBytes: new Counter({
      name: 'tessera_query_hot_fragments_sent_bytes_total',
      help: 'Bytes of hot rows and groups sent to other members.',
      registers,
    }),
  };
}
