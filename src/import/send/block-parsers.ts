/** Surveys and converts blocks of CSV files, in the calling thread or in others. */
import { BlockTallier, type BlockTallies, type TallyFormat } from '../infer/block-tallier.ts';
import type { Block } from '../read/csv-blocks.ts';
import { type BlockFormat, BlockParser, type ParsedBlock } from './block-parser.ts';
import { SeriesCaches } from './series-cache.ts';

export interface BlockParsers extends BlockTallies {
  /** The blocks of a file share one `format` object. Resolves with undefined if it is declined. */
  parse(format: BlockFormat, block: Block): Promise<ParsedBlock | undefined>;
}

/** Works in the calling thread. */
export function localParsers(): BlockParsers {
  const parsers = new WeakMap<BlockFormat, BlockParser>();
  const talliers = new WeakMap<TallyFormat, BlockTallier>();
  const caches = new SeriesCaches();
  return {
    concurrency: 1,
    async parse(format, block) {
      const {
        layout: { columns, isExact },
        fixed,
        mapping,
      } = format;
      const parser =
        parsers.get(format) ??
        new BlockParser(format, caches.for([columns, isExact, fixed, mapping]));
      parsers.set(format, parser);
      return parser.parse(block);
    },
    async tally(format, block) {
      const tallier = talliers.get(format) ?? new BlockTallier(format);
      talliers.set(format, tallier);
      return tallier.tally(block);
    },
  };
}
