/** Defines metrics of the rows that processes of a cluster read for each other. */
import { Counter } from 'prom-client';
import type { Registry } from '../host/metrics.ts';

/** Counts the parts that other processes read for this one. */
export interface RemoteFragmentMetrics {
  readonly parts: Counter<'outcome'>;
  readonly bytes: Counter;
}

export function remoteFragmentMetrics(registry: Registry): RemoteFragmentMetrics {
  const registers = [registry];
  return {
    parts: new Counter({
      name: 'tessera_query_fragments_total',
      help:
        'Parts of queries for other processes: answered by one, lost with it (and sent to the ' +
        'next), or read here because none was left.',
      labelNames: ['outcome'],
      registers,
    }),
    bytes: new Counter({
      name: 'tessera_query_fragments_received_bytes_total',
      help: 'Bytes of groups that other processes have sent.',
      registers,
    }),
  };
}

/** Counts the parts that this process reads for others. */
export interface FragmentRunnerMetrics {
  readonly objectFragments: Counter<'outcome'>;
  readonly hotFragments: Counter<'kind'>;
  readonly hotBytes: Counter;
}

export function fragmentRunnerMetrics(registry: Registry): FragmentRunnerMetrics {
  const registers = [registry];
  return {
    objectFragments: new Counter({
      name: 'tessera_fragments_run_total',
      help: 'Parts of queries over objects read in this process: finished, failed or cancelled.',
      labelNames: ['outcome'],
      registers,
    }),
    hotFragments: new Counter({
      name: 'tessera_query_hot_parts_sent_total',
      help: 'Generations read here for other members, sent as image (the rows) or as groups.',
      labelNames: ['kind'],
      registers,
    }),
    hotBytes: new Counter({
      name: 'tessera_query_hot_parts_sent_bytes_total',
      help: 'Bytes of these rows and groups.',
      registers,
    }),
  };
}
