/**
 * Imports the descriptions and the markers of an export (table-metrics.ts) before its samples. An
 * import that resumes sends them again, which changes nothing.
 */
import { markersOf } from '../../base/metric-names.ts';
import { CommandError, EXIT } from '../exit.ts';
import { findExported, isDirectory, readManifest } from './export-manifest.ts';
import { exportedFile } from './exported-file.ts';
import { type ImportState, NOTHING_DONE, saveImportState } from './import-state.ts';
import { type RunOptions, runImport } from './run-import.ts';
import { markersDirectory, writeMetrics } from './table-metrics.ts';

/** Returns the exit code. `state` and `options` are those of the samples. */
export async function importMetrics(
  path: string,
  state: ImportState,
  options: RunOptions,
): Promise<number> {
  const metrics = isDirectory(path) ? readManifest(path)?.table?.metrics : undefined;
  if (metrics === undefined) return EXIT.ok;
  const { client, target, progressFile, rejectedFile } = options;
  saveImportState(progressFile, state);
  await writeMetrics(client, target, metrics);
  if (!metrics.HasMarkers) return EXIT.ok;
  const directory = markersDirectory(path);
  const { paths, manifest } = findExported([directory]);
  if (manifest === undefined)
    throw new CommandError(EXIT.failed, `${directory} is missing; run \`export\` again first.`);
  const files = await Promise.all(paths.map((each) => exportedFile(each, manifest)));
  return await runImport(
    { ...state, ...NOTHING_DONE, files, mapping: manifest.mapping },
    {
      ...options,
      target: markersOf(target),
      progressFile: `${progressFile}.markers`,
      rejectedFile: rejectedFile.replace(/(\.rejected)?(\.csv)?$/, '.markers$&'),
      settings: undefined,
    },
  );
}
