/**
 * Finds `UNLOAD` output in a local copy of its bucket:
 *
 *   climate/
 *   ├── <query>_metadata.json             names of all columns
 *   ├── <query>_manifest.json             its result files
 *   └── results/room=north/<query>.gz     a partition, whose columns are not in the file
 *
 * UNLOAD's CSV files have no header and escape with a backslash.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import type { IgnoredInput } from '../../import/api.ts';
import { partitionsOf, type SourceFile } from '../../import/send/api.ts';
import { CommandError, EXIT } from '../exit.ts';
import { openPlain } from './local-files.ts';

interface UnloadedMetadata {
  readonly ColumnInfo: readonly { readonly Name: string }[];
}

/** Returns undefined if the directory has no UNLOAD results. */
export async function openUnloaded(
  directory: string,
  ignored: IgnoredInput[] = [],
): Promise<readonly SourceFile[] | undefined> {
  const names = readdirSync(directory);
  const metadata = names.filter((name) => name.endsWith('_metadata.json'));
  const [columns] = metadata.map((name) => columnsOf(join(directory, name)));
  if (columns === undefined || !names.includes('results')) return undefined;
  const other = metadata.find((name) => !isSame(columnsOf(join(directory, name)), columns));
  if (other !== undefined) {
    const message = `${directory} also has results with different columns, according to ${other}; separate them first.`;
    throw new CommandError(EXIT.failed, message);
  }
  const files: SourceFile[] = [];
  const results = join(directory, 'results');
  for (const entry of readdirSync(results, { recursive: true, withFileTypes: true })) {
    const relativePath = relative(results, join(entry.parentPath, entry.name));
    const path = join(entry.parentPath, entry.name);
    if (entry.isDirectory()) continue;
    const isHidden = relativePath.split(sep).some((name) => name.startsWith('.'));
    if (isHidden || !entry.isFile()) {
      ignored.push({ location: path, reason: isHidden ? 'hidden' : 'not a regular file' });
      continue;
    }
    const fixed = partitionsOf(relativePath);
    const own = columns.filter((name) => !(name in fixed));
    const hints = { kind: 'csv', encoding: 'utf-8', columns: own, escape: '\\' } as const;
    const file = await openPlain(path, hints);
    const layout = file.layout && { ...file.layout, isExact: true };
    files.push({ ...file, layout, fixed });
  }
  for (const name of names.filter(
    (each) => !/^results$|_(?:metadata|manifest)\.json$/.test(each),
  )) {
    ignored.push({ location: join(directory, name), reason: 'not a result of UNLOAD' });
  }
  return files.sort((a, b) => (a.path < b.path ? -1 : 1));
}

function columnsOf(path: string): readonly string[] {
  const metadata = JSON.parse(readFileSync(path, 'utf8')) as UnloadedMetadata;
  return metadata.ColumnInfo.map(({ Name }) => Name);
}

function isSame(some: readonly string[], others: readonly string[]): boolean {
  return JSON.stringify(some) === JSON.stringify(others);
}
