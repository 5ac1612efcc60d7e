/**
 * Says which source rows make up each output row, and copies columns accordingly:
 *
 *     object       rows  a  b  c      targets  0 -1  2       b was replaced by x
 *     generation   rows  x  y         targets  1  2          y amends c
 *
 * If several rows have one target, the first has its time and version, and each later one
 * overwrites the measures that it has.
 */
import { LOAD_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { type ColumnContent, isKeyColumn, type KeyColumn } from '../../magnetic/api.ts';
import type { ColumnBuffer } from './column-buffer.ts';
import type { VisitBlock } from './row-source.ts';
import { rowAt, type SpanRows } from './time-spans.ts';

/** A loop sets fewer rows faster than a call does. */
const FILLED_ROWS_MIN = 32;

export class RowMapping {
  /** The number of output rows. */
  rows = 0;
  readonly sources: readonly SpanRows[];
  /** For each source, the output row of each of its rows or -1. Undefined if all are -1. */
  readonly #targets: (Int32Array | undefined)[];
  /** It is determined when the first column is gathered, after which targets must not change. */
  readonly #isCopied: boolean[] = [];
  readonly #sliceRuns = new Map<SpanRows, { readonly slice: string; readonly runs: SliceRuns }>();

  constructor(sources: readonly SpanRows[]) {
    this.sources = sources;
    this.#targets = sources.map(() => undefined);
  }

  /** Returns the targets of a source's rows, for the caller to set. */
  targetsOf(source: number): Int32Array {
    this.#targets[source] ??= new Int32Array(this.sources[source]!.positions.length).fill(-1);
    return this.#targets[source];
  }

  /** Returns a mapping with only the output rows whose flag is 1. */
  filter(isKept: Uint8Array): RowMapping {
    const filtered = new RowMapping(this.sources);
    const renumbered = Int32Array.from(isKept, (flag) => (flag === 1 ? filtered.rows++ : -1));
    for (const [source, targets] of this.#targets.entries()) {
      filtered.#targets[source] = targets?.map((target) => (target < 0 ? -1 : renumbered[target]!));
    }
    return filtered;
  }

  /** Fills the buffer with the column's values in the output rows from `from` on. */
  async gather(column: ColumnContent, from: number, buffer: ColumnBuffer): Promise<void> {
    const inputs = this.sources.flatMap((rows, at) => {
      const targets = this.#targets[at];
      if (targets === undefined) return [];
      this.#isCopied[at] ??= areConsecutive(targets) && areConsecutive(rows.positions);
      return { rows, targets, from, buffer, isCopied: this.#isCopied[at] };
    });
    if (column.kind === 'version') inputs.reverse();
    for (const input of inputs) {
      if (isKeyColumn(column)) await gatherKey(input, column, this.#runsOf(input));
      else await gatherValues(input, column, input === inputs[0]);
    }
  }

  /** The runs are found once for all key columns of a slice. */
  #runsOf(input: Input): SliceRuns {
    const slice = `${input.from} ${input.buffer.rows}`;
    const cached = this.#sliceRuns.get(input.rows);
    const runs = cached?.slice === slice ? cached.runs : sliceRunsOf(input);
    this.#sliceRuns.set(input.rows, { slice, runs });
    return runs;
  }
}

interface Input {
  readonly rows: SpanRows;
  readonly targets: Int32Array;
  /** The output row at which the buffer begins. */
  readonly from: number;
  readonly buffer: ColumnBuffer;
  /** Whether consecutive rows of the source become consecutive output rows. */
  readonly isCopied: boolean;
}

function areConsecutive(numbers: Int32Array): boolean {
  for (let at = 1; at < numbers.length; at++) if (numbers[at] !== numbers[0]! + at) return false;
  return numbers.length > 0 && numbers[0]! >= 0;
}

/** Of the rows from `first` to before `end` of a source that is copied, returns those in the buffer. */
function copiedRange({ targets, from, buffer }: Input, first: number, end: number) {
  const offset = targets[0]! - from;
  const row = Math.max(first, -offset);
  return { row, target: row + offset, count: Math.min(end, buffer.rows - offset) - row };
}

async function gatherKey(input: Input, key: KeyColumn, runs: SliceRuns): Promise<void> {
  const { rows, targets, from, buffer } = input;
  const { runStarts } = rows;
  const { cells, hasValue } = buffer;
  await rows.source.readKey(key, runs.inSource, (at, text) => {
    const code = buffer.codeOf(text);
    const run = runs.inSpan[at]!;
    if (input.isCopied && runStarts[run + 1]! - runStarts[run]! >= FILLED_ROWS_MIN) {
      const { target, count } = copiedRange(input, runStarts[run]!, runStarts[run + 1]!);
      cells.fill(code, target, target + count);
      hasValue.fill(1, target, target + count);
      return;
    }
    for (let row = runStarts[run]!, until = runStarts[run + 1]!; row < until; row++) {
      const target = targets[row]! - from;
      if (target < 0 || target >= buffer.rows) continue;
      cells[target] = code;
      hasValue[target] = 1;
    }
  });
}

/** The runs of a source that have output rows in a slice, by their numbers in the span and in the source. */
interface SliceRuns {
  readonly inSpan: Int32Array;
  readonly inSource: Int32Array;
}

function sliceRunsOf({ rows, targets, from, buffer }: Input): SliceRuns {
  const { runs, runStarts } = rows;
  const found = new Int32Array(runs.length);
  let count = 0;
  for (let run = 0; run < runs.length; run++) {
    let row = runStarts[run]!;
    const until = runStarts[run + 1]!;
    while (row < until && (targets[row]! < from || targets[row]! >= from + buffer.rows)) row++;
    if (row < until) found[count++] = run;
  }
  const inSpan = found.slice(0, count);
  return { inSpan, inSource: inSpan.map((run) => runs[run]!) };
}

async function gatherValues(input: Input, column: ColumnContent, isFirst: boolean): Promise<void> {
  const { rows, targets, from, buffer } = input;
  const { source, positions } = rows;
  const until = from + buffer.rows;
  const isNeeded = (first: number, end: number): boolean => {
    for (let row = rowAt(rows, first), last = rowAt(rows, end); row < last; row++) {
      if (targets[row]! >= from && targets[row]! < until) return true;
    }
    return false;
  };
  // An amended row no longer belongs to the load that stored it.
  if (column.kind === 'measure' && column.columnId === LOAD_COLUMN_ID && !isFirst)
    buffer.clear({ targets, firstTarget: from });
  const scatter: VisitBlock = (firstPosition, values) => {
    const range = [rowAt(rows, firstPosition), rowAt(rows, firstPosition + values.rows)] as const;
    if (input.isCopied && values.allValid) {
      const { row, target, count } = copiedRange(input, ...range);
      if (count > 0) buffer.copy(values, positions[row]! - firstPosition, target, count);
      return;
    }
    buffer.scatter(values, {
      positions: positions.subarray(...range),
      firstPosition,
      targets: targets.subarray(...range),
      firstTarget: from,
    });
  };
  await source.read(column, scatter, isNeeded);
  await gatherUpdates(input, column);
}

async function gatherUpdates(
  { rows, targets, from, buffer }: Input,
  column: ColumnContent,
): Promise<void> {
  await rows.source.readUpdates?.(column, (updated, values) => {
    const moves = {
      positions: Int32Array.from(updated.keys()),
      firstPosition: 0,
      targets: Int32Array.from(updated, (position) => {
        const row = rowAt(rows, Number(position));
        return rows.positions[row] === Number(position) ? targets[row]! : -1;
      }),
      firstTarget: from,
    };
    buffer.clear(moves);
    buffer.scatter(values, moves);
  });
}
