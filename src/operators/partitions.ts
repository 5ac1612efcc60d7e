/**
 * Implements the shuffle of a distributed GROUP BY whose groups are too many for one process to
 * merge. query/execute/service/run-exchanges.ts calls it between the two stages:
 *
 * 1. *Subplans* (SQL that other processes run on some of the rows) return partial groups in encoded
 *    blocks. Each block belongs to one *partition*, by the hash of the grouping keys.
 * 2. A *merging exchange* sends each partition to a further subplan, which finishes those groups
 *    and returns only what the rest of the query needs of them.
 *
 * An *exchange* is the operator that has its fragments run by other threads or processes. The
 * blocks pass through the statement's own process, which does not decode them. No fragment
 * therefore depends on another process, and each can be retried anywhere.
 */

import { assertDefined } from '../base/assert.ts';
import { sumOf } from '../base/numbers/arithmetic.ts';
import {
  type Exchange,
  type Fragment,
  type FragmentResult,
  scanOf,
  withScans,
} from './operators.ts';

export function exchangesIn({ gathered = [] }: Fragment): readonly Exchange[] {
  return gathered.filter((each) => each.kind === 'exchange');
}

/** Returns the exchanges that have to run before this one. */
export function exchangesBelow({ merging, fragments }: Exchange): readonly Exchange[] {
  return merging ? exchangesIn(scanOf(fragments[0]!)) : [];
}

/**
 * Returns the exchange of the second stage, given the `results` of the first. It has one copy of
 * the merging subplan for each process, with the blocks of that process's partitions. Each process
 * needs `bytesMin` of blocks to be worthwhile. With less in total, a local thread merges them.
 */
export function overPartitions(exchange: Exchange, results: readonly FragmentResult[]): Exchange {
  const { readers, bytesMin } = assertDefined(exchange.merging, 'partitions');
  const all = results.flatMap(({ blocks }) => blocks);
  const partitions = results.flatMap((result) => result.partitions ?? []);
  const worthwhile = Math.floor(sumOf(all, ({ length }) => length) / bytesMin);
  const fragments = readers.slice(0, Math.max(1, worthwhile)).map((reader, nth, { length }) => {
    const blocks = all.filter((_, at) => partitions[at]! % length === nth);
    const gathered = [{ kind: 'blocks', origin: 'exchange', blocks }] as const;
    return { ...withScans(exchange.fragments[0]!, (scan) => ({ ...scan, gathered })), reader };
  });
  return { kind: 'exchange', to: worthwhile > 0 ? 'processes' : 'threads', fragments };
}
