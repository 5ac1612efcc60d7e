/**
 * Finds `UNLOAD` output in its bucket, or in a local copy of it:
 *
 *   climate/
 *   ├── <query>_metadata.json             names of all columns
 *   ├── <query>_manifest.json             its result files
 *   └── results/room=north/<query>.gz     a partition, whose columns are not in the file
 *
 * UNLOAD's CSV files have no header and escape with a backslash.
 */
import { basename } from 'node:path';
import type { IgnoredInput, Mapping } from '../../import/api.ts';
import { openTable, partitionsOf, type SourceFile } from '../../import/send/api.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { InputEntry, InputFiles } from './input-files.ts';
import { scriptedMapping, type UnloadedColumn } from './scripted-unload.ts';

export interface Unloaded {
  readonly files: readonly SourceFile[];
  /** Present if one of AWS's migration scripts has written them. */
  readonly mapping: Mapping | undefined;
  /** Signs that rows are missing from the directory. */
  readonly warnings: readonly string[];
}

export interface UnloadManifest {
  readonly result_files: readonly {
    readonly url: string;
    readonly file_metadata: { readonly row_count: number };
  }[];
}

/** Returns undefined if the directory has no UNLOAD results. */
export async function openUnloaded(
  inputs: InputFiles,
  directory: string,
  ignored: IgnoredInput[] = [],
): Promise<Unloaded | undefined> {
  const entries = inputs.entriesOf(directory);
  const described = entries.filter(({ name }) => name.endsWith('_metadata.json'));
  const results = entries.find(({ name }) => name === 'results');
  if (described.length === 0 || results === undefined) return undefined;
  const statements = new Map<string, readonly UnloadedColumn[]>();
  for (const { name, path } of described) {
    const metadata = await readJson<{ ColumnInfo: readonly UnloadedColumn[] }>(inputs, path);
    statements.set(queryIdOf(name), metadata.ColumnInfo);
  }
  // The table of a script may get columns between its statements.
  const mapping = scriptedMapping([...statements.values()]);
  const namesOf = (name: string) => statements.get(queryIdOf(name))?.map(({ Name }) => Name);
  const usual = namesOf(described[0]!.name)!;
  const other = described.find(({ name }) => !isSame(namesOf(name)!, usual));
  const different = `${directory} also has results with different columns, according to ${other?.name}`;
  if (other !== undefined && mapping === undefined)
    throw new CommandError(EXIT.failed, `${different}; separate them first.`);
  const files: SourceFile[] = [];
  for (const { name: relativePath, path, kind } of entriesBelow(inputs, results.path)) {
    const isHidden = relativePath.split('/').some((name) => name.startsWith('.'));
    if (isHidden || kind !== 'file') {
      ignored.push({ location: path, reason: isHidden ? 'hidden' : 'not a regular file' });
      continue;
    }
    const fixed = partitionsOf(relativePath);
    const columns = namesOf(basename(path));
    if (columns === undefined && other !== undefined) {
      const advice = `Nothing describes those of ${path}, whose UNLOAD has failed; remove that file.`;
      throw new CommandError(EXIT.failed, `${different}. ${advice}`);
    }
    const own = (columns ?? usual).filter((name) => !(name in fixed));
    const hints = { kind: 'csv', encoding: 'utf-8', columns: own, escape: '\\' } as const;
    const file = await openTable(inputs, { path }, hints);
    const layout = file.layout && { ...file.layout, isExact: true };
    files.push({ ...file, layout, fixed });
  }
  for (const { name, path } of entries) {
    if (/^results$|_(?:metadata|manifest)\.json$/.test(name)) continue;
    ignored.push({ location: path, reason: 'not a result of UNLOAD' });
  }
  files.sort((a, b) => (a.path < b.path ? -1 : 1));
  return { files, mapping, warnings: await gapsIn(inputs, entries, files) };
}

/** A statement that fails leaves some of its files, but no manifest. */
async function gapsIn(
  inputs: InputFiles,
  entries: readonly InputEntry[],
  files: readonly SourceFile[],
) {
  const present = new Set(files.map(({ path }) => basename(path)));
  const unlisted = new Set([...present].map(queryIdOf));
  const warnings: string[] = [];
  for (const { name, path } of entries.filter((each) => each.name.endsWith('_manifest.json'))) {
    unlisted.delete(queryIdOf(name));
    const { result_files: listed = [] } = await readJson<Partial<UnloadManifest>>(inputs, path);
    const absent = listed.filter(({ url }) => !present.has(basename(url))).length;
    if (absent > 0)
      warnings.push(`${absent} of the ${listed.length} files in ${name} are missing.`);
  }
  for (const id of unlisted)
    warnings.push(`The UNLOAD ${id} has no manifest. If it has failed, its files lack rows.`);
  return warnings;
}

function queryIdOf(fileName: string): string {
  return fileName.split(/[_.]/, 1)[0]!;
}

/** Returns the entries at any depth that are no directories, each named by its relative path. */
function entriesBelow(inputs: InputFiles, directory: string): readonly InputEntry[] {
  return inputs.entriesOf(directory).flatMap((entry) => {
    if (entry.kind !== 'directory') return entry;
    const inner = entriesBelow(inputs, entry.path);
    return inner.map((each) => ({ ...each, name: `${entry.name}/${each.name}` }));
  });
}

export async function readJson<Value>(inputs: InputFiles, path: string): Promise<Value> {
  const content = await (await inputs.open(path)).slice(0).arrayBuffer();
  return JSON.parse(new TextDecoder().decode(content));
}

function isSame(some: readonly string[], others: readonly string[]): boolean {
  return JSON.stringify(some) === JSON.stringify(others);
}
