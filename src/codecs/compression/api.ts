/** Public interface of the decompressors that also run in a browser. */

export { advanceSnappy, decodeSnappy, readSnappyHeader, type SnappyState } from './snappy.ts';
export { ZstandardDecoder } from './zstandard.ts';
