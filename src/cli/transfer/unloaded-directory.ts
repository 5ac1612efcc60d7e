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
import type { SourceFile } from '../../formats/import/api.ts';
import { CommandError, EXIT } from '../exit.ts';
import { openPlain } from './local-files.ts';

interface UnloadedMetadata {
  readonly ColumnInfo: readonly { readonly Name: string }[];
}

/** Hive's name for the NULL partition. */
const NO_VALUE = '__HIVE_DEFAULT_PARTITION__';

/** Returns undefined if the directory has no UNLOAD results. */
export async function openUnloaded(directory: string): Promise<readonly SourceFile[] | undefined> {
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
    // Hidden files are those of a store, or of a system.
    if (!entry.isFile() || relativePath.split(sep).some((name) => name.startsWith('.'))) continue;
    const fixed = partitionOf(relativePath);
    const own = columns.filter((name) => !(name in fixed));
    const path = join(entry.parentPath, entry.name);
    const hints = { kind: 'csv', encoding: 'utf-8', columns: own, escape: '\\' } as const;
    const file = await openPlain(path, hints);
    const layout = file.layout && { ...file.layout, isExact: true };
    files.push({ ...file, layout, fixed });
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

/** The columns that the names of folders give, such as `room=north/floor=2`. */
function partitionOf(path: string): Readonly<Record<string, string | null>> {
  const parts = path
    .split(sep)
    .slice(0, -1)
    .filter((part) => part.includes('='));
  return Object.fromEntries(
    parts.map((part) => {
      const at = part.indexOf('=');
      const [name, value] = [part.slice(0, at), part.slice(at + 1)].map(decodeURIComponent);
      return [name ?? '', value === NO_VALUE ? null : (value ?? null)];
    }),
  );
}
