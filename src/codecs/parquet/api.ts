/**
 * Public interface of the Parquet codec, which knows nothing of tables, SQL types or the engine.
 *
 *     this directory   the pages, footers and Bloom filters of objects, whose bytes are verified
 *     streaming/       writes query results of any type, one row group after the other
 *     untrusted/       reads users' files, also in a browser; it has its own api.ts
 */
export { BloomFilter, mayContain } from './bloom-filter.ts';
export { type DecodedChunk, decodeChunk, ROW_BYTES, type RowRange } from './column-chunk.ts';
export { encodeChunk, type LostTrials } from './encode-chunk.ts';
export { encodeRuns, type TextRuns } from './encode-runs.ts';
export { FOOTER_END_BYTES, footerBytesOf, readTail, type Tail, tailIn } from './file-tail.ts';
export {
  type Footer,
  footerBytes,
  footerOf,
  hasValues,
  MAGIC,
  movedBy,
  pagesOf,
} from './footer.ts';
export { uniteBytes } from './packed-integers.ts';
export { readPageHeader } from './page-header.ts';
export { type ChunkLocation, type RowGroup, readRowGroups } from './row-groups.ts';
export { ParquetFooter } from './streaming/footer-writer.ts';
export { Int96Values, type PageValues, PlainValues, TextValues } from './streaming/page-values.ts';
export { RowGroupWriter } from './streaming/row-group-writer.ts';
export type {
  Leaf,
  ParquetSchema,
  ParquetType,
  SchemaElement,
  SchemaNode,
} from './streaming/schema.ts';
export { type Compress, type Decompress, zstdDecoder, zstdEncoder } from './zstd.ts';
