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
import type { IgnoredInput } from '../../import/api.ts';
import { openTable, partitionsOf, type SourceFile } from '../../import/send/api.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { InputEntry, InputFiles } from './input-files.ts';

interface UnloadedMetadata {
  readonly ColumnInfo: readonly { readonly Name: string }[];
}

/** Returns undefined if the directory has no UNLOAD results. */
export async function openUnloaded(
  inputs: InputFiles,
  directory: string,
  ignored: IgnoredInput[] = [],
): Promise<readonly SourceFile[] | undefined> {
  const entries = inputs.entriesOf(directory);
  const [first, ...others] = entries.filter(({ name }) => name.endsWith('_metadata.json'));
  const results = entries.find(({ name }) => name === 'results');
  if (first === undefined || results === undefined) return undefined;
  const columns = await columnsOf(inputs, first.path);
  for (const { name, path } of others) {
    if (isSame(await columnsOf(inputs, path), columns)) continue;
    const message = `${directory} also has results with different columns, according to ${name}; separate them first.`;
    throw new CommandError(EXIT.failed, message);
  }
  const files: SourceFile[] = [];
  for (const { name: relativePath, path, kind } of entriesBelow(inputs, results.path)) {
    const isHidden = relativePath.split('/').some((name) => name.startsWith('.'));
    if (isHidden || kind !== 'file') {
      ignored.push({ location: path, reason: isHidden ? 'hidden' : 'not a regular file' });
      continue;
    }
    const fixed = partitionsOf(relativePath);
    const own = columns.filter((name) => !(name in fixed));
    const hints = { kind: 'csv', encoding: 'utf-8', columns: own, escape: '\\' } as const;
    const file = await openTable(inputs, { path }, hints);
    const layout = file.layout && { ...file.layout, isExact: true };
    files.push({ ...file, layout, fixed });
  }
  for (const { name, path } of entries) {
    if (/^results$|_(?:metadata|manifest)\.json$/.test(name)) continue;
    ignored.push({ location: path, reason: 'not a result of UNLOAD' });
  }
  return files.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** Returns the entries at any depth that are no directories, each named by its relative path. */
function entriesBelow(inputs: InputFiles, directory: string): readonly InputEntry[] {
  return inputs.entriesOf(directory).flatMap((entry) => {
    if (entry.kind !== 'directory') return entry;
    const inner = entriesBelow(inputs, entry.path);
    return inner.map((each) => ({ ...each, name: `${entry.name}/${each.name}` }));
  });
}

async function columnsOf(inputs: InputFiles, path: string): Promise<readonly string[]> {
  const content = await (await inputs.open(path)).slice(0).arrayBuffer();
  const metadata = JSON.parse(new TextDecoder().decode(content)) as UnloadedMetadata;
  return metadata.ColumnInfo.map(({ Name }) => Name);
}

function isSame(some: readonly string[], others: readonly string[]): boolean {
  return JSON.stringify(some) === JSON.stringify(others);
}
