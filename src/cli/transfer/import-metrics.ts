/**
 * Imports the descriptions and the markers of an export (table-metrics.ts) before its samples. An
 * import that resumes sends them again, which changes nothing.
 */
import { dirname } from 'node:path';
import { markersOf } from '../../base/rows/metric-names.ts';
import { CommandError, EXIT } from '../exit.ts';
import { findExported, readManifest } from './export-manifest.ts';
import { exportedFile } from './exported-file.ts';
import { type ImportState, NOTHING_DONE, saveImportState } from './import-state.ts';
import type { InputFiles } from './input-files.ts';
import { type RunOptions, runImport } from './run-import.ts';
import { markersDirectory, writeMetrics } from './table-metrics.ts';

/** Returns the exit code. `state` and `options` are those of the samples. */
export async function importMetrics(
  paths: readonly string[],
  state: ImportState,
  options: RunOptions,
): Promise<number> {
  let code: number = EXIT.ok;
  for (const directory of new Set(paths.flatMap((path) => exportsOf(options.inputs, path)))) {
    const metrics = readManifest(directory, options.inputs)?.table?.metrics;
    if (metrics === undefined) continue;
    saveImportState(options.progressFile, state);
    const markers = markersDirectory(directory);
    if (!(await writeMetrics(options.client, options.target, metrics))) {
      process.stderr.write(
        `ignored the markers and descriptions of ${directory}: this server cannot store them\n`,
      );
    } else if (metrics.HasMarkers && paths.includes(directory)) {
      code = Math.max(code, await importMarkers(markers, state, options));
    } else if (metrics.HasMarkers) {
      process.stderr.write(
        `ignored ${markers}: staleness markers and NaN are imported only with the whole export\n`,
      );
    }
  }
  return code;
}

function exportsOf(inputs: InputFiles, path: string): readonly string[] {
  if (inputs.kindOf(path) === 'directory') return [path];
  return findExported(inputs, [path]).manifest === undefined ? [] : [dirname(path)];
}

async function importMarkers(directory: string, state: ImportState, options: RunOptions) {
  const { inputs, target, progressFile, rejectedFile } = options;
  const { paths, manifest } = findExported(inputs, [directory]);
  if (manifest === undefined)
    throw new CommandError(EXIT.failed, `${directory} is missing; run \`export\` again first.`);
  const files = await Promise.all(paths.map((each) => exportedFile(inputs, each, manifest)));
  return await runImport(
    { ...state, ...NOTHING_DONE, files, mapping: manifest.mapping },
    {
      ...options,
      target: markersOf(target),
      table: options.table && { ...options.table, ...markersOf(target) },
      overlap: { asNew: options.overlap.asNew },
      progressFile: `${progressFile}.markers`,
      rejectedFile: rejectedFile.replace(/(\.rejected)?(\.csv)?$/, '.markers$&'),
      settings: undefined,
    },
  );
}
