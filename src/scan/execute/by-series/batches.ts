/**
 * Evaluates the window functions, filters and ASOF joins of a `by-series` operator, for
 * by-series.ts and rows-source.ts.
 *
 * A *partition* is the rows of all series that are equal in the PARTITION BY or join keys, in order
 * of time. A *batch* has whole partitions, about as many as fit in the processor's cache. The tree
 * of operators is compiled into nested functions (steps), and one batch passes through all of them
 * before the next one is read.
 */
import { assertNever } from '../../../base/assert.ts';
import { systemClock } from '../../../host/clock.ts';
import { type Ordered, type Scan, WHOLE_SHARE } from '../../../operators/api.ts';
import { asofJoin } from '../../kernel/ordered/asof-join.ts';
import type { Batch, BatchSpace } from '../../kernel/ordered/batch.ts';
import { Arena } from '../../kernel/ordered/cells.ts';
import { PartitionReader } from '../../kernel/ordered/partition-reader.ts';
import { windowColumn } from '../../kernel/ordered/window-functions.ts';
import { RowFilters } from '../../kernel/rows/row-selection.ts';
import { type RunContext, readingOf } from '../meters.ts';
import type { OpenPartitions } from './open-partitions.ts';

/**
 * Computes an operator's output for the partitions [from, until). For the right side of an ASOF
 * join, `near` is the left batch, and rows that are not the nearest to any of its rows may be left
 * out.
 */
type Step = (from: number, until: number, near?: Batch) => Batch;

interface Run {
  readonly open: OpenPartitions;
  readonly space: BatchSpace;
  readonly context: RunContext;
}

/** Yields the output batches of this thread. Each is valid until the next one is requested. */
export function* batchesOf(open: OpenPartitions, context: RunContext): Generator<Batch, void> {
  const { input, batchRows, share: { nth, of } = WHOLE_SHARE } = open.operator;
  const { sizes, dictionary } = open;
  const arena = new Arena();
  const step = stepOf(input, { open, space: { arena, dictionary }, context });
  // If several threads share the work, each runs this same loop, which assigns a batch to the
  // thread with the fewest rows so far. They therefore agree without communicating.
  const loads = new Array<number>(of).fill(0);
  for (let from = 0, until = 0; from < sizes.length; from = until) {
    let rows = 0;
    while (until < sizes.length && rows < batchRows) rows += sizes[until++]!;
    const thread = loads.indexOf(Math.min(...loads));
    loads[thread]! += rows;
    if (thread !== nth) continue;
    arena.reset();
    open.rowsRead += rows;
    yield step(from, until);
  }
}

/** Compiles an operator and its inputs into a step, which is measured for EXPLAIN ANALYZE. */
function stepOf(operator: Ordered<Scan>, run: Run): Step {
  const step = plainStepOf(operator, run);
  const meter = readingOf(operator, run.context);
  if (meter === undefined) return step;
  const ofScan = operator.kind === 'partition' ? readingOf(operator.input, run.context) : undefined;
  return (from, until, near) => {
    const startMs = systemClock.elapsedMs();
    const batch = step(from, until, near);
    meter.ms += systemClock.elapsedMs() - startMs;
    meter.rows += batch.rows;
    if (ofScan) ofScan.rows += batch.rows;
    return batch;
  };
}

function plainStepOf(operator: Ordered<Scan>, run: Run): Step {
  if (operator.kind === 'partition') {
    const { partitions, numbers } = run.open.scans.get(operator)!;
    const reader = new PartitionReader(operator, partitions, run.space);
    return (from, until, near) => reader.read(numbers.subarray(from, until), near);
  }
  const input = stepOf(operator.input, run);
  switch (operator.kind) {
    case 'select': {
      const filters = new RowFilters({ time: {}, rowFilters: operator.filters });
      return (from, until) => selected(input(from, until), filters);
    }
    case 'window': {
      const calls = operator.calls.map((call) => [call.id, windowColumn(call)] as const);
      return (from, until) => {
        const batch = input(from, until);
        const columns = new Map(calls.map(([id, columnOf]) => [id, columnOf(batch)]));
        return batch.extended((id) => columns.get(id));
      };
    }
    case 'asof-join': {
      const right = stepOf(operator.right, run);
      return (from, until) => {
        const left = input(from, until);
        return asofJoin(operator, left, right(from, until, left));
      };
    }
    default:
      return assertNever(operator, 'ordered operator');
  }
}

function selected(batch: Batch, filters: RowFilters): Batch {
  const kept = batch.space.arena.ints(batch.rows);
  let count = 0;
  for (const rows of batch.vectors()) {
    if (!filters.test(rows)) continue;
    const { slice, order, from, until } = rows;
    for (let at = from; at < until; at++) kept[count++] = slice + order[at]!;
  }
  return batch.only(kept.subarray(0, count));
}
