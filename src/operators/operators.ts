/**
 * Defines the operators that read and aggregate rows without SQL. The planner builds a tree of them
 * for each statement, and `scan/execute/` runs it. An aggregate that several threads share looks
 * like this:
 *
 *     aggregate ─┬ scan                           the splits that this thread reads itself
 *                ├ blocks                         groups from an index or from other members
 *                └ exchange ─ aggregate ─ scan    one fragment for each other thread or process
 *
 * Every operator keeps this contract:
 *
 * 1. It is plain data, and names everything that it reads. It can therefore be printed, and sent to
 *    another thread or process. The statement's snapshot keeps its splits valid until it has ended.
 * 2. Its exchanges run before it does. withResults() then replaces each of them with the blocks
 *    that it has received, so a running operator never waits for another.
 * 3. Its output depends only on its own fields. An operator that a root reads returns a table. One
 *    below an exchange returns a FragmentResult, whose blocks the operator above can decode.
 * 4. It may give up if it exceeds one of its limits, but only before it has returned a row. The
 *    statement is then planned again, and that plan must not give up. Any other failure is a
 *    RunFailure.
 * 5. It returns its rows in no particular order. Only a root sorts.
 */

import type { GenerationId } from '../base/brand.ts';
import type { SqlTemplate } from '../base/text/sql-template.ts';
import type { Handover, StoreTraffic } from '../magnetic/api.ts';
import type { SnapshotDescriptor, SnapshotStatistics, TileImage } from '../memory/api.ts';
import { mapScans, type Ordered, partitionsIn } from './by-series.ts';
import type { Filter, KernelColumn, Operand, TextFunction } from './filter.ts';
import type { Aggregation, ScanKernel } from './kernel.ts';
import type { StoredColumn } from './object-fields.ts';
import type { Share, Split } from './splits.ts';

export interface Metered {
  /** The number under which the operator reports its work, for EXPLAIN ANALYZE. */
  readonly meter?: number;
}

/** The work of one operator. Its time includes that of its inputs. */
export interface Reading {
  readonly meter: number;
  /** The rows or groups that it has passed on. */
  rows: number;
  /** The bytes that a scan has read, or that another operator has passed on. */
  bytes: number;
  ms: number;
}

/** Returns the newest version of each row of its splits that passes its filter. */
export interface Scan extends Metered {
  readonly kind: 'scan';
  /** The id by which SQL templates and semi-joins refer to it. */
  readonly scanId: number;
  readonly splits: readonly Split[];
  readonly filter: Filter;
  /** They are empty below an aggregate, which names the columns that it needs. */
  readonly columns: readonly OutputColumn[];
  /** Present if only the first rows in this order are needed. It may return further ones. */
  readonly top?: TopRows | undefined;
  /**
   * Present if it runs below an exchange, and searches for a few rows. It gives up when those that
   * it has fetched from objects exceed this size.
   */
  readonly foundBytesMax?: number;
  /**
   * Present if it passes the rows of objects to SQL, because the disk cache has no room for all
   * their files, or because the first few rows suffice. It is the number of rows that the engine is
   * to expect.
   */
  readonly streamedRows?: number;
  /** Whether such a scan is likely to be ended early, so that nothing is fetched ahead. */
  readonly isLimited?: boolean | undefined;
  /** Further rows, which other threads find. */
  readonly gathered?: readonly Gathered[] | undefined;
}

/** Groups the rows of its scan, and computes aggregates for each group. */
export interface Aggregate<Mode = AggregateMode> extends Aggregation, Metered {
  readonly kind: 'aggregate';
  readonly mode: Mode;
  /** The names of the output columns: first the keys, then the aggregates. */
  readonly names: readonly string[];
  readonly input: Scan;
  /** What other threads, processes or indexes contribute, in the modes `final` and `union`. */
  readonly gathered?: readonly Gathered[] | undefined;
}

/**
 * How an aggregate keeps its groups, and what it returns. A *state* is an unfinished aggregate,
 * such as the sum and the count behind an average. The modes form these plans:
 *
 *     streaming                         one thread, all rows in memory
 *     final ─ exchange ─ partial        each fragment reads some rows, and the states are merged
 *     ordinals                          one thread, many distinct strings
 *     union ─ exchange ─ share          the same on several threads, each with some of the groups
 *     final ─ exchange ─ partial-share  the same where all threads need all groups, which are few
 */
export type AggregateMode =
  /** Reads one group of series after the other, and returns their results as they are finished. */
  | { readonly kind: 'streaming' }
  /** Merges the states of its own splits with the gathered ones, and returns the results. */
  | { readonly kind: 'final' }
  | PartialMode
  | OrdinalsMode
  | ShareMode
  | PartialShareMode
  /** Returns the results that the `share` aggregates below its exchange have finished. */
  | { readonly kind: 'union' };

/** Returns states, for the `final` aggregate above its exchange. */
export interface PartialMode {
  readonly kind: 'partial';
  /** It gives up if its encoded states exceed this size. */
  readonly sentBytesMax?: number | undefined;
  /** Present if the number of groups is unknown. It gives up if they take more memory than this. */
  readonly statesBytesMax?: number | undefined;
}

/**
 * Keeps all groups in one block, and identifies strings by small integers, their ordinals. It is
 * chosen where merging states would cost more than reading the rows.
 */
export interface OrdinalsMode {
  readonly kind: 'ordinals';
  /** It gives up if its groups take more memory than this. */
  readonly statesBytesMax: number;
  /** The aggregates whose keys the semi-joins of its scan look for. They run first. */
  readonly subqueries?: readonly Aggregate<OrdinalsMode>[] | undefined;
  /** Present if a HAVING clause rules out all other groups. It returns those nevertheless. */
  readonly needed?: NeededGroups | undefined;
}

/** Works like `ordinals` on one thread's part of the rows. */
interface OnSomeRows extends Pick<OrdinalsMode, 'statesBytesMax' | 'subqueries'> {
  /** It is absent if the splits or the time range of the scan already select the rows. */
  readonly hashed?: HashedRows | undefined;
}

/** The rows in which the hash of one column falls into a share of all hashes. */
export interface HashedRows {
  readonly column: Operand;
  /** They are applied to a string before it is hashed. */
  readonly functions?: readonly TextFunction[] | undefined;
  readonly share: Share;
}

/** It has all rows of its groups, so it returns their results. */
export interface ShareMode extends OnSomeRows {
  readonly kind: 'share';
  /** If this is present, it returns no other groups. */
  readonly needed?: NeededGroups | undefined;
}

/** Other threads have further rows of its groups, so it returns their states. */
export interface PartialShareMode extends OnSomeRows {
  readonly kind: 'partial-share';
}

/** The first groups in an order, or those with a number in a range. Keys are the first columns. */
export type NeededGroups =
  | {
      readonly kind: 'top';
      readonly order: readonly Omit<TopRows<number>, 'count'>[];
      readonly count: number;
    }
  | {
      readonly kind: 'range';
      readonly column: number;
      readonly least: number;
      readonly most: number;
    };

/** Runs operators on rows in order of time (by-series.ts). */
export interface BySeries extends Metered {
  readonly kind: 'by-series';
  readonly input: Ordered<Scan>;
  readonly output: SeriesRows | SeriesGroups;
  /** Present if several threads divide the partitions. */
  readonly share?: Share;
  /** Present above such threads. It then only merges their states. */
  readonly gathered?: readonly Gathered[] | undefined;
  readonly batchRows: number;
  /** The sizes at which it gives up. */
  readonly partitionRowsMax: number;
  readonly decodedBytesMax: number;
}

export interface SeriesRows {
  readonly kind: 'rows';
  readonly columns: readonly { readonly name: string; readonly source: KernelColumn }[];
}

export interface SeriesGroups extends Pick<Aggregate, 'names'> {
  readonly kind: 'groups';
  /** It gives up if its groups take more memory than this. */
  readonly statesBytesMax: number;
  readonly kernel: ScanKernel;
}

/** An operator that needs no SQL. It can be the input of a root, or run below an exchange. */
export type Fragment = Scan | Aggregate | BySeries;

/**
 * Runs SQL or PromQL below an exchange, and returns the result to the scan above that. It names no
 * file, and its inputs have no exchanges when it is sent.
 */
export interface Subplan extends Metered {
  readonly kind: 'subplan';
  /** Only promql/run-task.ts reads a task. Its inputs are scans by series. */
  readonly program: { readonly text: SqlTemplate } | { readonly task: unknown };
  readonly inputs: readonly Fragment[];
  /**
   * Present if it writes files for UNLOAD instead. Only statements/unload-parts.ts reads the plan.
   */
  readonly files?: { readonly handover: Handover; readonly plan: unknown } | undefined;
  /** Whether its SQL has a further column, the partition of each row, by which they are sorted. */
  readonly isPartitioned?: boolean;
  /** It gives up if its encoded rows exceed this size. */
  readonly sentBytesMax: number;
}

/** What an exchange sends to one thread or process. */
export type Subtree = (Fragment | Subplan) & {
  /** The process that is asked first. */
  readonly reader?: string | undefined;
};

export interface Exchange extends Metered {
  readonly kind: 'exchange';
  /** A single server gives the fragments for processes to its own threads. */
  readonly to: 'threads' | 'processes';
  readonly fragments: readonly Subtree[];
  /**
   * Present if its only fragment is a subplan over further exchanges, whose rows come in
   * partitions. When these have run, it is sent to several processes, each with some of the
   * partitions (partitions.ts).
   */
  readonly merging?: {
    /** One for each partition. */
    readonly readers: readonly string[];
    /** The size of the partitions that are worth a process. */
    readonly bytesMin: number;
  };
}

/** Encoded states of groups, or rows that searches have fetched from objects. */
export interface Blocks extends Metered {
  readonly kind: 'blocks';
  readonly origin: 'tile index' | 'series indexes' | 'other members' | 'exchange';
  readonly blocks: readonly Uint8Array[];
}

export type Gathered = Exchange | Blocks;

export interface TopRows<C = KernelColumn> {
  /** The first sort key: the time, or a measure of type double, bigint or timestamp. */
  readonly column: C;
  /** The limit plus the offset. */
  readonly count: number;
  readonly descending: boolean;
  readonly nullsFirst: boolean;
}

/** Whether only the newest or the oldest rows are needed. */
export function isTopByTime(top: TopRows<{ readonly kind: string }> | undefined): boolean {
  return top?.column.kind === 'time';
}

/** An output column, with its name in the generated SQL. */
export interface OutputColumn {
  readonly name: string;
  readonly source: StoredColumn;
}

export function aggregateOf<Mode extends AggregateMode>(
  { keys, aggregates, time, seriesFilters, rowFilters }: ScanKernel,
  { scanId, names, mode }: Pick<Scan, 'scanId'> & Pick<Aggregate<Mode>, 'names' | 'mode'>,
  splits: readonly Split[],
): Aggregate<Mode> {
  const filter = { time, seriesFilters, rowFilters };
  const input = { kind: 'scan', scanId, splits, filter, columns: [] } as const;
  return { kind: 'aggregate', mode, keys, aggregates, names, input };
}

/** Returns the aggregates that compute the sub-queries of an aggregate's semi-joins. */
export function subqueriesOf({ mode }: Aggregate): readonly Aggregate<OrdinalsMode>[] {
  return ('subqueries' in mode && mode.subqueries) || [];
}

/** Returns the size of the encoded blocks at which a fragment gives up. */
export function sentBytesMaxOf(subtree: Subtree): number {
  const limited = subtree.kind === 'aggregate' ? subtree.mode : subtree;
  return ('sentBytesMax' in limited ? limited.sentBytesMax : undefined) ?? Infinity;
}

/** Fuses an aggregate with the filter of its scan. */
export function kernelOf({ keys, aggregates, input }: Aggregate): ScanKernel {
  const { time, seriesFilters, rowFilters } = input.filter;
  return { time, seriesFilters, rowFilters, keys, aggregates };
}

/** Of several scans, it returns the leftmost. */
export function scanOf(fragment: Subtree): Scan {
  if (fragment.kind === 'subplan') return scanOf(fragment.inputs[0]!);
  if (fragment.kind === 'by-series') return partitionsIn(fragment.input)[0]!.input;
  return fragment.kind === 'scan' ? fragment : fragment.input;
}

/** Replaces all scans, apart from those below exchanges and of semi-joins. */
export function withScans<S extends Subtree>(
  subtree: S,
  map: (scan: Scan, parent: Fragment) => Scan,
): S {
  const at: Subtree = subtree;
  switch (at.kind) {
    case 'subplan':
      return { ...subtree, inputs: at.inputs.map((input) => withScans(input, map)) };
    case 'by-series':
      return { ...subtree, input: mapScans(at.input, (scan) => map(scan, at)) };
    case 'aggregate':
      return { ...subtree, input: map(at.input, at) };
    case 'scan':
      return { ...subtree, ...map(at, at) };
  }
}

/** Lists the scans that withScans() replaces. */
export function scansIn(subtree: Subtree): readonly Scan[] {
  if (subtree.kind === 'subplan') return subtree.inputs.flatMap(scansIn);
  if (subtree.kind !== 'by-series') return [scanOf(subtree)];
  return partitionsIn(subtree.input).map(({ input }) => input);
}

/** Ordered operators keep theirs, because they are divided by partitions. */
export function withSplits<F extends Fragment>(fragment: F, splits: readonly Split[]): F {
  if (fragment.kind === 'by-series') return fragment;
  if (fragment.kind === 'scan') return { ...fragment, splits };
  return { ...fragment, input: { ...fragment.input, splits } };
}

/** Adds an exchange, unless it has no fragments. */
export function withExchange<F extends Fragment>(
  operator: F,
  to: Exchange['to'],
  fragments: readonly Subtree[],
): F {
  if (fragments.length === 0) return operator;
  const exchange: Exchange = { kind: 'exchange', to, fragments };
  return { ...operator, gathered: [...(operator.gathered ?? []), exchange] };
}

const NO_BLOCKS: readonly Uint8Array[] = [];

/** Returns the blocks that an operator has gathered so far. */
export function blocksOf({ gathered }: Fragment): readonly Uint8Array[] {
  return gathered?.flatMap((each) => (each.kind === 'blocks' ? each.blocks : [])) ?? NO_BLOCKS;
}

/** Replaces each exchange with what its fragments have returned. */
export function withResults<F extends Fragment>(
  operator: F,
  resultsOf: (exchange: Exchange) => readonly FragmentResult[],
): F {
  if (operator.gathered === undefined) return operator;
  const splits = [...scanOf(operator).splits];
  const gathered = operator.gathered.map((each): Blocks => {
    if (each.kind === 'blocks') return each;
    const results = resultsOf(each);
    for (const { found } of results.flatMap(({ tiles }) => tiles))
      if (found !== undefined) splits.push({ kind: 'tile', tile: found, place: splits.length });
    return { kind: 'blocks', origin: 'exchange', blocks: results.flatMap(({ blocks }) => blocks) };
  });
  return { ...withSplits(operator, splits), gathered };
}

/** The result of a fragment: groups, rows, or some of both. */
export interface FragmentResult {
  /** Encoded blocks: of states if the operator above merges them, and otherwise of rows. */
  readonly blocks: readonly Uint8Array[];
  /** The partition of each of these blocks, if its subplan has any. */
  readonly partitions?: readonly number[] | undefined;
  /** One entry for each generation or object whose rows were read, in any order. */
  readonly tiles: readonly FragmentTile[];
  /** What a subplan has written for UNLOAD. */
  readonly files?: readonly HandedFile[];
  /** Who read the fragment: the name of a process, or the names of local query workers. */
  readonly readers?: readonly string[];
  /** What its whole request has read from the object store. Only one result of a request has it. */
  readonly traffic?: StoreTraffic;
  /** Present if its operators have meters. */
  readonly readings?: readonly Reading[] | undefined;
}

export interface HandedFile {
  readonly key: string;
  readonly directory: string;
  readonly rows: number;
  readonly bytes: number;
}

export interface FragmentTile {
  readonly generation: GenerationId;
  readonly statistics: SnapshotStatistics;
  /** The rows; absent if they were aggregated into the groups. */
  readonly image?: TileImage;
  /** The tile without the chunks in which a search found no matching row. */
  readonly found?: SnapshotDescriptor;
}
