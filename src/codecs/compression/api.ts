/** Public interface of the decompressors that also run in a browser. */
export { ZstandardDecoder } from './zstandard.ts';
