/**
 * Merges groups in partitions. Their blocks pass through the statement's process, which does not
 * decode them, so no fragment depends on another process and each can be repeated anywhere. Pure.
 *
 *     subplans ─► blocks by the hash of their keys ─► a subplan for each share ─► few rows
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

/** Returns what a merging exchange runs, given the results of those below it. */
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
