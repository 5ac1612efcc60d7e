/** Reads the columns that Hive-style directories such as `site=north/floor=2/` give their files. */
import type { IgnoredInput } from '../read/rows.ts';
import { locationOf, type SourceFile } from './source-file.ts';

/** Hive's name for the NULL partition. */
const NO_VALUE = '__HIVE_DEFAULT_PARTITION__';
const PARTITION = /^([^=]+)=(?!=)(.*)$/s;

export function partitionsOf(path: string): Readonly<Record<string, string | null>> {
  const directories = path.split(/[/\\]/).slice(0, -1);
  return Object.fromEntries(
    directories.flatMap((directory) => {
      const [, name, value = ''] = PARTITION.exec(directory) ?? [];
      return name === undefined
        ? []
        : [[decoded(name), value === NO_VALUE ? null : decoded(value)]];
    }),
  );
}

/** Adds the partition columns that the file does not contain itself. */
export function withPartitions(file: SourceFile, ignored: IgnoredInput[]): SourceFile {
  const own = new Set(file.layout?.columns.map((name) => name.toLowerCase()));
  const entries = Object.entries(partitionsOf(locationOf(file)))
    .filter(([name]) => !own.has(name.toLowerCase()))
    .map(([name, value]) => [name, value || null] as const);
  if (entries.length === 0) return file;
  if (file.kind === 'lines') {
    const reason = 'the name=value directories, because line protocol has its own tags';
    ignored.push({ location: `the path of ${locationOf(file)}`, reason });
    return file;
  }
  return {
    ...file,
    fixed: Object.fromEntries(entries),
    partitionColumns: entries.map(([name]) => name),
  };
}

/** A percent sign that starts no valid escape stands for itself. */
function decoded(text: string): string {
  return text.replace(/(?:%[\da-f]{2})+/gi, (escapes) => {
    try {
      return decodeURIComponent(escapes);
    } catch {
      return escapes;
    }
  });
}
