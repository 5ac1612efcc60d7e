/**
 * Encodes rows so that they can be sent from one thread or process of a query to another, and reads
 * them on arrival. The sender encodes *blocks* of rows, column by column. The receiver, which is
 * the operator above the exchange, reads the blocks through a cursor.
 *
 * The rows are final: those that a search has found, the result of a subplan (SQL that runs below
 * an exchange), or the finished groups of an aggregate. Unfinished groups have another encoding
 * (kernel/groups/encoded-groups.ts).
 */
import { deserialize, serialize } from 'node:v8';
import { assert } from '../../base/assert.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { viewOf } from '../../base/rows/vector-view.ts';
import type { ResultStream, ScanCursor, VectorView } from '../../engine/api.ts';
import { movable } from '../../host/threads/thread-messages.ts';
import type { FragmentResult, Subplan } from '../../operators/api.ts';
import type { PartialColumn } from '../kernel/groups/key-values.ts';
import { fillFrom } from '../read/gather-rows.ts';
import { type RunContext, readingOf } from './meters.ts';

// @format fragment-rows
export interface RowBlock {
  readonly rows: number;
  readonly columns: readonly PartialColumn[];
}

/** Uses V8's serialization. Only processes with the same FRAGMENT_FORMAT exchange blocks. */
export function encodeRows(block: RowBlock): Uint8Array {
  return movable(serialize(block));
}

/** Reads encoded blocks of rows, one after the other. */
export class ReceivedRows {
  readonly rows: number;
  readonly #blocks: readonly RowBlock[];

  constructor(blocks: readonly Uint8Array[]) {
    this.#blocks = blocks.map((bytes) => deserialize(bytes) as RowBlock).filter(({ rows }) => rows);
    this.rows = sumOf(this.#blocks, ({ rows }) => rows);
  }

  /** `projected` has the numbers of the columns that the cursor fills. */
  open(projected: readonly number[]): ScanCursor {
    let [at, from] = [0, 0];
    return {
      next: (out, rowsMax) => {
        const block = this.#blocks[at];
        if (block === undefined) return 0;
        const rows = Math.min(rowsMax, block.rows - from);
        for (const [k, column] of projected.entries())
          fillFrom(out[k]!, block.columns[column]!, from, from + rows);
        [at, from] = from + rows < block.rows ? [at, from + rows] : [at + 1, 0];
        return rows;
      },
    };
  }
}

/** Consecutive rows of a chunk that belong to the same partition. */
interface Run {
  readonly from: number;
  readonly until: number;
  readonly partition: number;
}

/**
 * Encodes the result of a subplan's SQL. Resolves with undefined if it exceeds `sentBytesMax`. The
 * last column of a partitioned subplan is the partition of each row. That column is not encoded:
 * instead, each block has the rows of only one partition.
 */
export async function resultBlocks(
  subplan: Subplan,
  stream: ResultStream,
  context: RunContext,
): Promise<Pick<FragmentResult, 'blocks' | 'partitions'> | undefined> {
  const [blocks, partitions]: [Uint8Array[], number[]] = [[], []];
  const size = readingOf(subplan, context) ?? { rows: 0, bytes: 0 };
  for (let chunk = await stream.next(); chunk !== null; chunk = await stream.next()) {
    const views = stream.columns.map((_, at) => chunk.column(at));
    for (const run of runsOf(chunk.rows, subplan.isPartitioned ? views.pop() : undefined)) {
      const rows = run.until - run.from;
      blocks.push(encodeRows({ rows, columns: views.map((view) => copiedColumn(view, run)) }));
      partitions.push(run.partition);
      size.rows += rows;
      size.bytes += blocks.at(-1)!.length;
    }
    if (size.bytes > subplan.sentBytesMax) return undefined;
  }
  return { blocks, partitions: subplan.isPartitioned ? partitions : undefined };
}

function* runsOf(rows: number, partitions: VectorView | undefined): Generator<Run> {
  const numbers = partitions && viewOf(partitions, 'integer').ints;
  const partitionOf = (row: number) => numbers?.[row] ?? 0;
  for (let from = 0, until = 1; from < rows; until++) {
    if (until < rows && partitionOf(until) === partitionOf(from)) continue;
    yield { from, until, partition: partitionOf(from) };
    from = until;
  }
}

/** Copies some rows of a vector into a column of a block. Integers of 32 bits become bigints. */
export function copiedColumn(
  view: VectorView,
  { from, until }: Omit<Run, 'partition'>,
): PartialColumn {
  assert(view.kind !== 'list' && view.kind !== 'struct', 'a block has only scalars');
  const rows = until - from;
  if (view.kind === 'varchar') {
    const texts: string[] = [];
    const codes = new Int32Array(rows).map((_, at) => {
      if (view.isNull(from + at)) return -1;
      const text = view.text(from + at);
      // Consecutive equal strings share one entry. The code is the index of that entry.
      return (text === texts.at(-1) ? texts.length : texts.push(text)) - 1;
    });
    return { kind: 'texts', codes, texts };
  }
  const cells32 = new Int32Array(2 * rows);
  const { buffer } = cells32;
  if (view.kind === 'boolean') new Uint8Array(buffer).set(view.bytes.subarray(from, until));
  else if (view.kind === 'double') new Float64Array(buffer).set(view.doubles.subarray(from, until));
  else if (view.kind === 'bigint') cells32.set(view.cells32.subarray(2 * from, 2 * until));
  else new BigInt64Array(buffer).set(Array.from(view.ints.subarray(from, until), BigInt));
  const isNull = view.allValid
    ? undefined
    : new Uint8Array(rows).map((_, at) => +view.isNull(from + at));
  return { kind: 'cells', cells32, isNull };
}
