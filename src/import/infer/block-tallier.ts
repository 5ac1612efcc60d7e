/**
 * Surveys a block of CSV lines without knowing the rest of the file (cell-tally.ts). It declines a
 * block unless every line is plainly a row: one with the width of the header, and a time.
 */
import { type Block, type BlockLayout, BlockRows } from '../read/csv-blocks.ts';
import { CellTally, type ColumnTally, type TallyRules } from './cell-tally.ts';

/** What the blocks of one file share. It can be sent to another thread. */
export interface TallyFormat extends BlockLayout {
  /** One for each column of the layout. */
  readonly rules: readonly TallyRules[];
}

/** Lines are counted from 1 within the block. */
export interface BlockTally {
  readonly columns: readonly ColumnTally[];
  readonly rows: number;
  readonly lines: number;
}

/** Where blocks are surveyed. */
export interface BlockTallies {
  /** The number of blocks that should be in progress at once. */
  readonly concurrency: number;
  /** The blocks of a file share one `format` object. Resolves with undefined if it is declined. */
  tally(format: TallyFormat, block: Block): Promise<BlockTally | undefined>;
}

const [ZERO, NINE, EQUALS] = [0x30, 0x39, 0x3d];

export class BlockTallier {
  readonly #format: TallyFormat;
  readonly #columns: readonly CellTally[];
  #lastRows: BlockRows | undefined;

  constructor(format: TallyFormat) {
    this.#format = format;
    this.#columns = format.rules.map((rules) => new CellTally(rules));
  }

  tally(block: Block): BlockTally | undefined {
    const source = new BlockRows(this.#format, block, this.#lastRows);
    this.#lastRows = source;
    const { reader } = source;
    const { timeAt = 0 } = this.#format.layout;
    let rows = 0;
    let isPlain = true;
    while (isPlain && source.next()) {
      const first = reader.bytes[reader.starts[timeAt]!]!;
      const hasTime =
        reader.ends[timeAt]! > reader.starts[timeAt]! && first >= ZERO && first <= NINE;
      isPlain = source.isRegular && hasTime;
      if (isPlain) this.#addRow(source);
      rows++;
    }
    const columns = this.#columns.map((column) => column.take());
    return isPlain ? { columns, rows, lines: source.lastLine } : undefined;
  }

  #addRow(source: BlockRows): void {
    const {
      line,
      reader: { bytes, starts, ends },
    } = source;
    const columns = this.#columns;
    for (let field = 0; field < columns.length; field++) {
      const start = starts[field]!;
      if (ends[field]! > start && bytes[start] !== EQUALS) {
        columns[field]!.add(bytes, start, ends[field]!, line);
        continue;
      }
      const text = source.cell(field);
      if (text !== null) columns[field]!.addCell(text, line);
    }
  }
}
