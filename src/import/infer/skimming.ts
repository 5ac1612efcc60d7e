/**
 * Makes the survey of large files fast. Once the profile has seen enough rows, those of CSV files
 * are tallied in blocks, and those of Parquet files as vectors (cell-tally.ts).
 *
 * A Parquet file declares its types, so its values only decide the roles of its columns. Beyond the
 * first rows of an import it is not read at all, unless a column is still empty, or may hold
 * integers that are too large.
 */
import type { SourceFile } from '../detect/source-file.ts';
import type { SourceVector } from '../read/column-groups.ts';
import { type Block, blockLayout, blocksOf, workAhead } from '../read/csv-blocks.ts';
import type { Skim } from '../read/read-file.ts';
import type { BlockTallies, TallyFormat } from './block-tallier.ts';
import { CellTally, type ColumnTally } from './cell-tally.ts';
import type { ColumnProfile } from './column-profile.ts';
import { hashOfBytes } from './distinct-count.ts';
import type { TableProfile } from './table-profile.ts';

export interface SkimOptions {
  readonly profile: TableProfile;
  readonly tallies: BlockTallies | undefined;
  /** Returns the number of rows of all files so far. */
  readonly rows: () => number;
  /** Gets the number of rows that the reader does not return. */
  readonly onSkimmed: (rows: number) => void;
  /** The rows of an import that are read one at a time. */
  readonly sampleRows: number;
}

/** Rows of each Parquet file that are read one at a time, which gives the profile its columns. */
const FILE_SAMPLE_ROWS = 500;
/** Parquet rows that decide the roles. A series of a fleet of a million has recurred by then. */
const DECIDING_ROWS = 2_500_000;
/** Integers below this have at most 15 digits. */
const SHORT_INTEGER_MAX = 1e15;

export function skimming(file: SourceFile, options: SkimOptions): Skim {
  const { profile, tallies, sampleRows } = options;
  const constants = Object.values(file.fixed ?? {});
  const profiles = () => (options.rows() >= sampleRows ? profile.tallied : undefined);
  const add = (columns: readonly ColumnTally[], rows: number, linesBefore: number): void => {
    const own = profiles()!;
    for (const [at, tally] of columns.entries()) own[at]!.addTally(tally, linesBefore);
    for (const [at, text] of constants.entries())
      for (let row = 0; text !== null && row < rows; row++)
        own[columns.length + at]!.add(text, linesBefore + 1);
    options.onSkimmed(rows);
  };
  const hasColumns = (count: number) => profiles()?.length === count + constants.length;
  return {
    async *chunks(reader, chunks) {
      const layout = blockLayout(file);
      if (layout === undefined || tallies === undefined) return yield* chunks;
      const { length } = layout.layout.columns;
      const rowsBefore = options.rows();
      let format: TallyFormat | undefined;
      const start = (block: Block) => {
        if (options.rows() === rowsBefore || !hasColumns(length)) return undefined;
        format ??= {
          ...layout,
          rules: profiles()!
            .slice(0, length)
            .map((each) => each.tallyRules),
        };
        return tallies.tally(format, block);
      };
      for await (const { block, result } of workAhead(
        blocksOf(chunks),
        tallies.concurrency,
        start,
      )) {
        const tally = await result;
        if (tally === undefined || !reader.expectsPlainRows || !hasColumns(length))
          yield block.bytes;
        else add(tally.columns, tally.rows, reader.skipLines(tally.lines));
      }
    },
    async *groups(groups) {
      let counters: readonly CellTally[] | undefined;
      let needsAll = false;
      for (const { rows, before, read } of groups) {
        const isDecided =
          counters &&
          options.rows() > DECIDING_ROWS &&
          profiles()!.every(({ filled }) => filled > 0);
        if (isDecided && !needsAll) {
          options.onSkimmed(rows);
          continue;
        }
        const columns = await read();
        const sampled = Math.min(
          rows,
          Math.max(before === 0 ? FILE_SAMPLE_ROWS : 0, sampleRows - options.rows()),
        );
        if (sampled > 0) yield { rows: sampled, before, read: async () => columns };
        if (sampled === rows) continue;
        if (!hasColumns(columns.length)) {
          yield {
            rows: rows - sampled,
            before: before + sampled,
            read: async () => shifted(columns, sampled),
          };
          continue;
        }
        const own = profiles()!;
        needsAll = columns.some(
          ({ vector }, at) => vector === undefined && mayBeOversized(own[at]!),
        );
        counters ??= columns.map((_, at) => new CellTally(own[at]!.tallyRules));
        const isNeeded =
          needsAll || options.rows() <= DECIDING_ROWS || own.some(({ filled }) => filled === 0);
        if (!isNeeded) options.onSkimmed(rows - sampled);
        else
          add(
            counters.map((counter, at) => tallyVector(counter, columns[at]!, sampled, rows)),
            rows - sampled,
            before,
          );
      }
    },
  };
}

/** Integers that have no vector are decimals or unsigned, and a later one may exceed 64 bits. */
function mayBeOversized({ integers, filled }: ColumnProfile): boolean {
  return integers['.'] === filled;
}

function shifted(columns: readonly SourceVector[], rows: number): readonly SourceVector[] {
  return columns.map(({ cellAt }) => ({
    vector: undefined,
    isInstant: false,
    cellAt: (row) => cellAt(rows + row),
  }));
}

function tallyVector(
  counter: CellTally,
  source: SourceVector,
  from: number,
  until: number,
): ColumnTally {
  const { vector } = source;
  const countRow = vector && rowCounter(counter, vector, source.isInstant);
  for (let row = from; row < until; row++) {
    if (vector?.hasValue?.[row] === 0 || countRow?.(row)) continue;
    const cell = source.cellAt(row);
    if (cell !== null) counter.addCell(cell, row + 1);
  }
  return counter.take();
}

/** Returns a function that counts a row, or returns false if the profile has to see its cell. */
function rowCounter(
  counter: CellTally,
  { kind, cells, bytes }: NonNullable<SourceVector['vector']>,
  isInstant: boolean,
): (row: number) => boolean {
  const [doubles, raw] = [new Float64Array(cells.buffer), new Uint8Array(cells.buffer)];
  const hashed = (row: number, isCounted: boolean): boolean => {
    if (isCounted) counter.addHash(hashOfBytes(raw, 8 * row, 8 * row + 8));
    return isCounted;
  };
  switch (kind) {
    case 'text':
      return (row) => {
        counter.add(bytes, cells[2 * row]!, cells[2 * row + 1]!, row + 1);
        return true;
      };
    case 'timestamp':
      return (row) => hashed(row, counter.addTime(isInstant));
    case 'integer':
      return (row) => {
        const value = (cells[2 * row]! >>> 0) + cells[2 * row + 1]! * 2 ** 32;
        return hashed(row, Math.abs(value) < SHORT_INTEGER_MAX && counter.addInteger(value));
      };
    case 'double':
      return (row) => {
        const value = doubles[row]!;
        if (!(Math.abs(value) < SHORT_INTEGER_MAX)) return false;
        const hundredths = Math.round(Math.abs(value % 1) * 100);
        const isShort = Math.round(value * 100) / 100 === value;
        const isCounted = counter.addDecimal(value, isShort ? 2 : 15, isShort ? hundredths : 1);
        return Number.isInteger(value) ? hashed(row, isCounted) : isCounted;
      };
  }
}
