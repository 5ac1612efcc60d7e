/**
 * Computes create_time_series(time, x), as an accumulator (accumulator.ts) that aggregate-states.ts
 * creates. The result for each slot (the index of a group) is a list of its points in order of
 * time, without the rows where x is NULL.
 *
 * Points are not copied while rows are added. They stay in the memory of their tile, where they are
 * stored as slices of up to 1,024 rows of one series. The state is only a list of runs, each of
 * which records where some consecutive points of one slot are.
 *
 * To write a result, the runs of the slot are sorted by their first times and copied. The points
 * themselves are sorted only if the runs overlap, as in a group of several series.
 */

import { assertDefined } from '../../../base/assert.ts';
import { grownInts } from '../../../base/collections/group-table.ts';
import { ChunkTimes } from '../../../memory/api.ts';
import type { ResultColumn } from '../results/results.ts';
import type { ColumnView } from '../rows/column-view.ts';
import { IN_PLACE, type VectorRows } from '../rows/open-tile.ts';
import type { MergingAccumulator, Runs } from './accumulator.ts';

/**
 * The offsets of a run's fields in #runs. `memory` is an index into #memories. `times` and
 * `encoding` describe the stored times (ChunkTimes), among which the run starts at `row`. `value`
 * is the offset of its first value, and `points` is its length.
 */
const RUN = { slot: 0, memory: 1, times: 2, encoding: 3, row: 4, value: 5, points: 6 } as const;
const RUN_INTS = 7;
const RUNS_MIN = 256;
/** SQL gets about this many points at a time, 2 MB, or else a single longer series. */
const CALL_POINTS_MAX = 131_072;

/** The state that is sent for merging, with copies of the points. */
type PointsState = {
  /** The slot and the number of points of each run. */
  readonly slots: Int32Array;
  readonly points: Int32Array;
  /** The points of one run after the other: first all times of the run, then all its values. */
  readonly cells: Int32Array;
};

export class TimeSeries implements MergingAccumulator {
  #count = 0;
  #runs: Int32Array = new Int32Array(0);
  /** The arrays that hold the points: slabs, and the points that other kernels have sent. */
  readonly #memories: Int32Array[] = [];
  /** The runs of each slot, which are found when the first result is written. */
  #bySlot: readonly (readonly number[])[] | undefined;
  readonly #view: ColumnView;
  /** The index in #memories of the array that holds the current slice. */
  #memory = 0;
  readonly #times = new ChunkTimes();
  #order: Int32Array = IN_PLACE;

  constructor(view: ColumnView) {
    this.#view = view;
  }

  /** Memory is needed for runs, and not for slots. */
  reserve(): void {}

  clear(): void {
    this.#count = 0;
    this.#bySlot = undefined;
  }

  /**
   * Notes the slab, the buffer of shared memory, that holds both the slice's times and its values.
   */
  bind({ source, slice, order }: VectorRows): void {
    this.#order = order;
    const reader = assertDefined(source.reader, 'the tile of a time series');
    const slab = assertDefined(reader.slabs.i32[reader.slabOf(slice)], 'a slab');
    reader.timesOf(slice, this.#times);
    if (this.#memories[this.#memory] === slab) return;
    const at = this.#memories.indexOf(slab);
    this.#memory = at >= 0 ? at : this.#memories.push(slab) - 1;
  }

  add({ count, slots, from, until }: Runs): void {
    const { isAbsent, valid } = this.#view;
    if (isAbsent) return;
    for (let i = 0; i < count; i++) {
      if (valid === undefined && this.#order === IN_PLACE)
        this.#addRows(slots[i]!, from[i]!, until[i]!);
      else this.#addStretches(slots[i]!, from[i]!, until[i]!);
    }
  }

  /** Adds the non-NULL rows at these positions, in contiguous ranges. */
  #addStretches(slot: number, from: number, until: number): void {
    const { valid } = this.#view;
    const order = this.#order;
    for (let at = from; at < until;) {
      const first = order[at]!;
      let end = first;
      for (; at < until && order[at] === end && valid?.[at] !== 0; at++) end++;
      if (end === first) at++;
      else this.#addRows(slot, first, end);
    }
  }

  #addRows(slot: number, from: number, until: number): void {
    const value = (this.#view.stored.base + from) * 2;
    this.#push({ slot, memory: this.#memory, row: from, value, points: until - from });
  }

  #push(run: Readonly<Record<Exclude<keyof typeof RUN, 'times' | 'encoding'>, number>>): void {
    const at = this.#count * RUN_INTS;
    if (at === this.#runs.length) {
      this.#runs = grownInts(this.#runs, Math.max(RUNS_MIN * RUN_INTS, at * 2));
    }
    this.#runs[at + RUN.slot] = run.slot;
    this.#runs[at + RUN.memory] = run.memory;
    this.#runs[at + RUN.times] = this.#times.at;
    this.#runs[at + RUN.encoding] = this.#times.encoding;
    this.#runs[at + RUN.row] = run.row;
    this.#runs[at + RUN.value] = run.value;
    this.#runs[at + RUN.points] = run.points;
    this.#count++;
    this.#bySlot = undefined;
  }

  shared(): PointsState {
    const runs = Array.from({ length: this.#count }, (_, run) => run);
    const slots = Int32Array.from(runs, (run) => this.#of(run, RUN.slot));
    const points = Int32Array.from(runs, (run) => this.#of(run, RUN.points));
    const cells = new Int32Array(points.reduce((sum, count) => sum + count, 0) * 4);
    let at = 0;
    for (const run of runs) {
      const length = points[run]! * 2;
      this.#copy(run, { times: cells, values: cells, time: at, value: at + length });
      at += length * 2;
    }
    return { slots, points, cells };
  }

  merge({ slots, points, cells }: PointsState, slotOf: Int32Array): void {
    const memory = this.#memories.push(cells) - 1;
    let time = 0;
    for (let run = 0; run < slots.length; run++) {
      const value = time + points[run]! * 2;
      this.#times.bindPlain(cells, time);
      this.#push({ slot: slotOf[slots[run]!]!, memory, row: 0, value, points: points[run]! });
      time = value + points[run]! * 2;
    }
  }

  readonly column: ResultColumn = {
    writtenUntil: (from, until) => {
      this.#bySlot ??= this.#runsBySlot();
      let end = from;
      for (let points = 0; end < until && points < CALL_POINTS_MAX; end++)
        points += this.#pointsOf(this.#bySlot[end] ?? []);
      return end;
    },
    write: (out, from, until) => {
      const lists = assertDefined(out.lists, 'lists to be filled');
      this.#bySlot ??= this.#runsBySlot();
      const own = this.#bySlot.slice(from, until);
      lists.expectEntries(own.reduce((sum, runs = []) => sum + this.#pointsOf(runs), 0));
      for (let slot = from; slot < until; slot++) {
        const runs = own[slot - from] ?? [];
        const points = this.#pointsOf(runs);
        if (points === 0) {
          lists.setNull(slot - from);
          continue;
        }
        const start = lists.startList(slot - from, points) * 2;
        const [times, values] = lists.child.fields.map(({ cells32 }) => cells32);
        const to = {
          times: assertDefined(times, 'times'),
          values: assertDefined(values, 'values'),
        };
        let at = start;
        for (const run of runs) {
          this.#copy(run, { ...to, time: at, value: at });
          at += this.#of(run, RUN.points) * 2;
        }
        putInOrder(to.times.subarray(start, at), to.values.subarray(start, at));
      }
    },
  };

  #runsBySlot(): readonly (readonly number[])[] {
    const bySlot: number[][] = [];
    for (let run = 0; run < this.#count; run++) {
      const slot = this.#of(run, RUN.slot);
      const runs = bySlot[slot];
      if (runs === undefined) bySlot[slot] = [run];
      else runs.push(run);
    }
    const firstTimes = new Int32Array(this.#count * 2);
    for (let run = 0; run < this.#count; run++) this.#copyTimes(run, 1, firstTimes, run * 2);
    for (const runs of bySlot) runs?.sort((a, b) => compare(firstTimes, a, b));
    return bySlot;
  }

  #pointsOf(runs: readonly number[]): number {
    return runs.reduce((sum, run) => sum + this.#of(run, RUN.points), 0);
  }

  #of(run: number, what: number): number {
    return this.#runs[run * RUN_INTS + what]!;
  }

  #copy(
    run: number,
    to: {
      readonly times: Int32Array;
      readonly values: Int32Array;
      readonly time: number;
      readonly value: number;
    },
  ): void {
    const memory = this.#memories[this.#of(run, RUN.memory)]!;
    const [points, value] = [this.#of(run, RUN.points), this.#of(run, RUN.value)];
    this.#copyTimes(run, points, to.times, to.time);
    for (let at = 0; at < points * 2; at++) to.values[to.value + at] = memory[value + at]!;
  }

  #copyTimes(run: number, points: number, to: Int32Array, at: number): void {
    const memory = this.#memories[this.#of(run, RUN.memory)]!;
    const row = this.#of(run, RUN.row);
    this.#times.bind(memory, this.#of(run, RUN.times), this.#of(run, RUN.encoding));
    this.#times.copy(row, row + points, to, at);
  }
}

/** Sorts points by time, in place. Throws a RangeError if two have the same time. */
function putInOrder(times: Int32Array, values: Int32Array): void {
  if (isInOrder(times)) return;
  const [oldTimes, oldValues] = [times.slice(), values.slice()];
  const order = Int32Array.from({ length: times.length / 2 }, (_, at) => at);
  order.sort((a, b) => compare(oldTimes, a, b));
  for (let to = 0; to < order.length; to++) {
    for (let half = 0; half < 2; half++) {
      times[to * 2 + half] = oldTimes[order[to]! * 2 + half]!;
      values[to * 2 + half] = oldValues[order[to]! * 2 + half]!;
    }
    if (to > 0 && compare(times, to - 1, to) === 0) throw twoValues(times, to);
  }
}

function isInOrder(times: Int32Array): boolean {
  for (let at = 1; at < times.length / 2; at++) if (compare(times, at - 1, at) >= 0) return false;
  return true;
}

function compare(times: Int32Array, a: number, b: number): number {
  return times[a * 2 + 1]! - times[b * 2 + 1]! || (times[a * 2]! >>> 0) - (times[b * 2]! >>> 0);
}

function twoValues(times: Int32Array, point: number): RangeError {
  const nanos = (BigInt(times[point * 2 + 1]!) << 32n) | BigInt(times[point * 2]! >>> 0);
  return new RangeError(`create_time_series() has two values for ${nanos}`);
}
