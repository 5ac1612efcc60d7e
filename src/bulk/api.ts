/**
 * The bulk writer, which stores large loads as objects without the WAL and the memory store
 * (docs/internals/bulk-loads.md).
 *
 *   column batches ─► validated ─► runs ─► sorted, in a thread ─► objects ─► committed
 *                                             └► rows whose key is taken ─► the write path
 */
export { BulkLoad, type LoadBatch, type LoadOptions } from './bulk-load.ts';
export { BulkLoads, type BulkLoadsOptions, bulkLimits } from './bulk-loads.ts';
