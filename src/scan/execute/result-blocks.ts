/** Encodes the rows of a subplan like those that a search has found, so that a scan can read them. */
import { assert } from '../../base/assert.ts';
import type { ResultStream, VectorView } from '../../engine/api.ts';
import type { Subplan } from '../../operators/api.ts';
import { encodeGroups } from '../kernel/groups/encoded-groups.ts';
import type { PartialColumn } from '../kernel/groups/key-values.ts';
import { type RunContext, readingOf } from './meters.ts';

/** Resolves with undefined if they exceed the subplan's limit. */
export async function resultBlocks(
  subplan: Subplan,
  stream: ResultStream,
  context: RunContext,
): Promise<readonly Uint8Array[] | undefined> {
  const blocks: Uint8Array[] = [];
  const size = readingOf(subplan, context) ?? { rows: 0, bytes: 0 };
  for (;;) {
    const chunk = await stream.next();
    if (chunk === null) return blocks;
    if (chunk.rows === 0) continue;
    const keys = stream.columns.map((_, at) => columnOf(chunk.column(at), chunk.rows));
    blocks.push(
      encodeGroups({ groups: chunk.rows, keys, states: [], edges: new Map(), values: [] }),
    );
    size.rows += chunk.rows;
    size.bytes += blocks.at(-1)!.length;
    if (size.bytes > subplan.groupsBytesMax) return undefined;
  }
}

/** Integers of 32 bits become bigints. */
function columnOf(view: VectorView, rows: number): PartialColumn {
  assert(view.kind !== 'list' && view.kind !== 'struct', 'a subplan returns scalars');
  if (view.kind === 'varchar') {
    const texts: string[] = [];
    const codes = new Int32Array(rows).map((_, row) => {
      if (view.isNull(row)) return -1;
      const text = view.text(row);
      return (text === texts.at(-1) ? texts.length : texts.push(text)) - 1;
    });
    return { kind: 'texts', codes, texts };
  }
  const cells32 = new Int32Array(2 * rows);
  const { buffer } = cells32;
  if (view.kind === 'boolean') new Uint8Array(buffer).set(view.bytes.subarray(0, rows));
  else if (view.kind === 'double') new Float64Array(buffer).set(view.doubles.subarray(0, rows));
  else if (view.kind === 'bigint') cells32.set(view.cells32.subarray(0, 2 * rows));
  else new BigInt64Array(buffer).set(Array.from(view.ints.subarray(0, rows), BigInt));
  const isNull = view.allValid
    ? undefined
    : new Uint8Array(rows).map((_, row) => +view.isNull(row));
  return { kind: 'cells', cells32, isNull };
}
