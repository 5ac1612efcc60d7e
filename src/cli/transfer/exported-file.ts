/** Opens a file of an export, which is read as it was written. */
import { type FileStore, openTable, type SourceFile } from '../../import/send/api.ts';
import type { ImportableManifest } from './export-manifest.ts';

export async function exportedFile(
  store: FileStore,
  path: string,
  manifest: Pick<ImportableManifest, 'kind' | 'columns' | 'mapping'>,
): Promise<SourceFile> {
  const { kind, columns = [], mapping } = manifest;
  const times = Object.values(mapping?.measures ?? {})
    .filter(({ type }) => type === 'timestamp')
    .map(({ column }) => column);
  const layout = { separator: ',', quote: '"', columns, headerLine: 1, isExact: true };
  const file = await openTable(store, { path }, { kind, encoding: 'utf-8', columns, unit: 'ns' });
  return { ...file, times, ...(kind === 'csv' && { layout }) };
}
