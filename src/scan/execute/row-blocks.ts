/** Encodes the rows of a subplan like those that a search has found, so that a scan can read them. */
import { assert } from '../../base/assert.ts';
import { viewOf } from '../../base/rows/vector-view.ts';
import type { ResultStream, VectorView } from '../../engine/api.ts';
import type { FragmentResult, Subplan } from '../../operators/api.ts';
import { encodeGroups } from '../kernel/groups/encoded-groups.ts';
import type { PartialColumn } from '../kernel/groups/key-values.ts';
import { type RunContext, readingOf } from './meters.ts';

/** Some rows of a chunk. */
interface Run {
  readonly from: number;
  readonly until: number;
  readonly partition: number;
}

/** Resolves with undefined if they exceed the subplan's limit. */
export async function resultBlocks(
  subplan: Subplan,
  stream: ResultStream,
  context: RunContext,
): Promise<Pick<FragmentResult, 'groups' | 'partitions'> | undefined> {
  const [groups, partitions]: [Uint8Array[], number[]] = [[], []];
  const size = readingOf(subplan, context) ?? { rows: 0, bytes: 0 };
  for (let chunk = await stream.next(); chunk !== null; chunk = await stream.next()) {
    const views = stream.columns.map((_, at) => chunk.column(at));
    for (const run of runsOf(chunk.rows, subplan.isPartitioned ? views.pop() : undefined)) {
      const [rows, keys] = [run.until - run.from, views.map((view) => columnOf(view, run))];
      groups.push(encodeGroups({ groups: rows, keys, states: [], edges: new Map(), values: [] }));
      partitions.push(run.partition);
      size.rows += rows;
      size.bytes += groups.at(-1)!.length;
    }
    if (size.bytes > subplan.groupsBytesMax) return undefined;
  }
  return { groups, partitions: subplan.isPartitioned ? partitions : undefined };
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

/** Integers of 32 bits become bigints. */
function columnOf(view: VectorView, { from, until }: Run): PartialColumn {
  assert(view.kind !== 'list' && view.kind !== 'struct', 'a subplan returns scalars');
  const rows = until - from;
  if (view.kind === 'varchar') {
    const texts: string[] = [];
    const codes = new Int32Array(rows).map((_, at) => {
      if (view.isNull(from + at)) return -1;
      const text = view.text(from + at);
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
