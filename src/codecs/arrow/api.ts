/** Reads the Arrow streams of query results. */
export { type ArrowBatch, type ArrowField, ArrowReader } from './arrow-reader.ts';
