/**
 * Finishes the groups of which a thread has all rows, and keeps those that the statement may need.
 * They reach the statement's thread in the same form as the rows of a search.
 */
import { assert } from '../../../base/assert.ts';
import type { ScanSource, VectorView } from '../../../engine/api.ts';
import { type Aggregate, blocksOf, type NeededGroups, RunFailure } from '../../../operators/api.ts';
import { encodeGroups } from '../../kernel/groups/encoded-groups.ts';
import type { PartialColumn } from '../../kernel/groups/key-values.ts';
import type { GroupBlocks } from '../../kernel/groups/partial-groups.ts';
import { FilledColumn } from '../../kernel/results/filled-column.ts';
import { firstRows, inOrder } from '../../kernel/results/row-order.ts';
import { resultColumns } from '../../kernel/states/aggregate-states.ts';
import { FoundSource } from '../search/found-rows.ts';

/** Exposes what the threads have returned as a table. */
export class FinishedGroups extends FoundSource implements ScanSource {
  readonly columns: ScanSource['columns'];
  readonly rowsEstimated = this.rows;
  readonly rowsOpened = 0;
  readonly rowsRead = 0;

  constructor(aggregate: Aggregate) {
    super(blocksOf(aggregate));
    this.columns = resultColumns(aggregate, aggregate.names);
  }
}

export function neededGroups(aggregate: Aggregate, { columns, slots }: GroupBlocks) {
  const { names, needed } = aggregate;
  assert(needed !== undefined, 'only some groups are needed');
  const views = resultColumns(aggregate, names).map(({ type }, at) => {
    assert(typeof type === 'string', 'an aggregate on ordinals has no lists');
    const column = new FilledColumn(type, slots.count);
    try {
      columns[at]!.write(column, 0, slots.count);
    } catch (error) {
      throw error instanceof RangeError ? new RunFailure('user', error.message) : error;
    }
    return column.view(0, slots.count);
  });
  const kept = keptOf(needed, views, slots.count);
  const keys = views.map((view) => columnOf(inOrder(view, kept)));
  const groups = kept.length;
  return {
    groups,
    bytes: encodeGroups({ groups, keys, states: [], edges: new Map(), values: [] }),
  };
}

function keptOf(needed: NeededGroups, views: readonly VectorView[], groups: number): Int32Array {
  if (needed.kind === 'top') {
    const order = needed.order.map((by) => ({ ...by, column: views[by.column]! }));
    return firstRows(groups, order, needed.count);
  }
  const { column, least, most } = needed;
  const view = views[column]!;
  assert(view.kind === 'double' || view.kind === 'bigint', 'a range is one of numbers');
  const kept = new Int32Array(groups);
  let count = 0;
  for (let group = 0; group < groups; group++) {
    const value =
      view.kind === 'double'
        ? view.doubles[group]!
        : view.cells32[2 * group + 1]! * 2 ** 32 + (view.cells32[2 * group]! >>> 0);
    if (!(value < least || value > most)) kept[count++] = group;
  }
  return kept.subarray(0, count);
}

function columnOf(view: VectorView): PartialColumn {
  const isNull = new Uint8Array(view.rows).map((_, row) => Number(view.isNull(row)));
  if (view.kind === 'varchar') {
    const codes = new Int32Array(view.rows).map((_, row) => (isNull[row] ? -1 : row));
    return {
      kind: 'texts',
      codes,
      texts: Array.from(codes, (row) => (row < 0 ? '' : view.text(row))),
    };
  }
  const cells32 = new Int32Array(2 * view.rows);
  if (view.kind === 'double') new Float64Array(cells32.buffer).set(view.doubles);
  else if (view.kind === 'boolean') new Uint8Array(cells32.buffer).set(view.bytes);
  else if (view.kind === 'bigint') cells32.set(view.cells32);
  return { kind: 'cells', cells32, isNull };
}
