/** Results as pages, and their encodings. */

export { wireType } from './encoding/column-info.ts';
export { pageBytesMax } from './encoding/encodings.ts';
export { FetchedPages } from './fetched-pages.ts';
export type { ResultFile, UnloadedSize } from './files/files-task.ts';
export { UNLOAD_COLUMNS } from './files/files-task.ts';
export type { FixedValue } from './fixed-pages.ts';
export { explainResult, FixedPages } from './fixed-pages.ts';
export type { EncodedPage, PageRequest, PageSource } from './pages.ts';
