/**
 * Runs a kernel over row groups of an object, and fills one block of partial groups. Its vectors
 * ignore the ends of series, so many short series cost what a few long ones cost. Dimensions and
 * times are filtered and grouped like measures, and are not decoded unless the kernel names them.
 */
import { assert } from '../../base/assert.ts';
import { noOtherFields } from '../../base/fast-paths.ts';
import { CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import { type PartialGroups, partialGroups } from './groups/partial-groups.ts';
import { SlotList } from './groups/slot-list.ts';
import { ValueGroups } from './groups/value-groups.ts';
import { BLOCK_SLOTS } from './kernel-run.ts';
import type { RowRange } from './rows/column-view.ts';
import { type OpenRowGroup, VectorRows } from './rows/open-tile.ts';
import { RowFilters } from './rows/row-selection.ts';
import type { SharedDerivedTexts } from './rows/text-functions.ts';
import type { RowFilter, ScanKernel } from './scan-kernel.ts';
import { RUNS } from './states/accumulator.ts';
import { States } from './states/states.ts';
import { ScanOrdinals } from './texts/text-ordinals.ts';

/** Whether the kernel needs the rows of each series in order of time, as only tiles have them. */
export function readsBySeries({ window, aggregates }: ScanKernel): boolean {
  return window !== undefined || aggregates.some(({ kind }) => kind === 'time-series');
}

export class RowGroupRun {
  readonly #kernel: ScanKernel;
  readonly #rows: VectorRows;
  readonly #filters: RowFilters;
  readonly #slots = new SlotList(1);
  readonly #values: ValueGroups | undefined;
  readonly #states: States;
  #reserved = 0;

  /** The source may move on to its next row group as long as the block is not complete. */
  constructor(kernel: ScanKernel, source: OpenRowGroup, derived: SharedDerivedTexts) {
    const { keys, aggregates, time, seriesFilters, rowFilters, window: _window, ...rest } = kernel;
    noOtherFields(rest);
    assert(!readsBySeries(kernel), 'row groups are not read by series');
    const filters: readonly RowFilter[] = [
      ...seriesFilters,
      { kind: 'time', range: time },
      ...rowFilters,
    ];
    const ordinals = new ScanOrdinals(derived);
    this.#kernel = kernel;
    this.#rows = new VectorRows(source);
    this.#filters = new RowFilters({ time: {}, rowFilters: filters }, ordinals);
    this.#states = new States(aggregates, [source], ordinals);
    const combination = new Int32Array(1);
    if (keys.length === 0) this.#slots.slotOf(combination);
    else this.#values = new ValueGroups(kernel, this.#slots, combination, ordinals);
    this.#reserve();
  }

  /** Whether the block must be taken before the next row group is read. */
  get isComplete(): boolean {
    return this.#slots.count >= BLOCK_SLOTS || this.#states.areLarge || this.#states.referToRows;
  }

  /** Adds these rows of the source's current row group. */
  add({ from, until }: RowRange): void {
    const rows = this.#rows;
    for (let first = from; first < until; first += CHUNK_ROWS_MAX) {
      rows.moveTo(first, 0, Math.min(CHUNK_ROWS_MAX, until - first));
      if (this.#filters.test(rows)) this.#addVector(rows);
    }
  }

  partial(): PartialGroups {
    const groups = this.#slots.count;
    const keys = this.#kernel.keys.map((_, at) => this.#values!.column(at));
    const columns = [...keys, ...this.#states.columns];
    return partialGroups(this.#kernel, columns, { groups, ...this.#states.shared(groups) });
  }

  #addVector(rows: VectorRows): void {
    const values = this.#values;
    RUNS.count = 0;
    if (values === undefined) RUNS.push(0, rows.from, rows.until);
    else {
      values.bind(rows);
      values.group(rows.from, rows.until, RUNS);
      values.arrange(rows);
      this.#reserve();
    }
    this.#states.add(rows, RUNS);
  }

  #reserve(): void {
    if (this.#reserved === this.#slots.capacity) return;
    this.#reserved = this.#slots.capacity;
    this.#states.reserve(this.#reserved);
  }
}
