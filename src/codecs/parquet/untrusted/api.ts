/**
 * Reads Parquet files of any writer, without trusting what they declare. It has its own entry point
 * because it also runs in the console, which must not load the rest of the module.
 */
export { decimalScale, decimalText } from './decimals.ts';
export type { FlatVector } from './flat-vector.ts';
export { readFooter } from './footer.ts';
export { binaryColumns, readRowGroup, reasonOf } from './row-group.ts';
