/**
 * The export manifest, `tessera-export.json`: the columns, the table settings, and the completed
 * time slices. It lets an import run without flags, and an interrupted export resume.
 */
import { basename, dirname, resolve } from 'node:path';
import type {
  MagneticStoreWriteProperties,
  RetentionProperties,
  Schema,
} from '@aws-sdk/client-timestream-write';
import type { TableTraits } from '../../catalog/api.ts';
import { replaceFile } from '../../host/files/replace-file.ts';
import type { FileKind, Mapping } from '../../import/api.ts';
import type { TableName } from '../demo/write.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { ExportKind } from '../flags.ts';
import { childOf, type InputFiles } from './input-files.ts';
import { localFiles } from './local-files.ts';
import { markersDirectory, type TableMetrics } from './table-metrics.ts';

export interface ExportedFile {
  readonly name: string;
  /** The span of time of its rows, in nanoseconds, if it is a part of a table. */
  readonly from?: string;
  /** Exclusive. */
  readonly until?: string;
  /** Rows that it had when the export began. */
  readonly expected?: number;
  /** Undefined as long as the file is not complete. */
  readonly rows?: number;
}

/** How the table was set up. */
export interface TableSettings {
  readonly retention: RetentionProperties | undefined;
  readonly magneticWrites: MagneticStoreWriteProperties | undefined;
  readonly schema: Schema | undefined;
  /** For a table that only SQL can create: its traits, and what follows its name in CREATE TABLE. */
  readonly traits?: TableTraits;
  readonly definition?: string;
  readonly metrics?: TableMetrics | undefined;
}

export interface ExportManifest {
  readonly version: 1;
  /** The query. It must be the same for an export to resume. */
  readonly query: string;
  readonly kind: ExportKind;
  readonly isCompressed: boolean;
  /** In the order of the files; known when the first one is complete. */
  readonly columns?: readonly string[];
  /** Absent for the result of a query, as the table. */
  readonly mapping?: Mapping;
  readonly table?: TableName & TableSettings;
  readonly files: readonly ExportedFile[];
}

export const MANIFEST_NAME = 'tessera-export.json';
const FILE_MODE = 0o644;

export function manifestPath(directory: string): string {
  return childOf(directory, MANIFEST_NAME);
}

export function saveManifest(directory: string, manifest: ExportManifest): void {
  replaceFile(manifestPath(directory), `${JSON.stringify(manifest, null, 1)}\n`, FILE_MODE);
}

export function readManifest(directory: string, inputs = localFiles): ExportManifest | undefined {
  const path = manifestPath(directory);
  const text = inputs.manifestText(path);
  if (text === undefined) return undefined;
  const manifest = JSON.parse(text) as ExportManifest;
  if (manifest.version === 1) return manifest;
  throw new CommandError(EXIT.failed, `${path} was written by a newer version of this program.`);
}

export type ImportableManifest = ExportManifest & { readonly kind: FileKind };

export interface ExportedFiles {
  readonly paths: readonly string[];
  readonly manifest: ImportableManifest | undefined;
}

/** Replaces a list of all files of an export, such as `DIR/*`, with its directory. */
export function withWholeExports(paths: readonly string[]): readonly string[] {
  const named = new Set(paths.map((path) => resolve(path)));
  const exportOf = new Map<string, string>();
  for (const directory of new Set(paths.map((path) => dirname(path)))) {
    const { files = [] } = readManifest(directory) ?? {};
    const parts = files.map(({ name }) => resolve(directory, name));
    const isWhole = files.every(({ rows }, at) => rows === 0 || (rows && named.has(parts[at]!)));
    if (files.length === 0 || !isWhole) continue;
    for (const entry of [...parts, manifestPath(directory), markersDirectory(directory)])
      exportOf.set(resolve(entry), directory);
  }
  const pending = new Set(exportOf.values());
  return paths.flatMap((path) => {
    const directory = exportOf.get(resolve(path));
    if (directory === undefined) return path;
    return pending.delete(directory) ? directory : [];
  });
}

/**
 * Expands export directories to their files, and returns the manifest that all files share, if any.
 * Other directories are returned unchanged.
 */
export function findExported(inputs: InputFiles, paths: readonly string[]): ExportedFiles {
  const manifests = new Set<ExportManifest | undefined>();
  const known = new Map<string, ExportManifest | undefined>();
  const manifestOf = (directory: string) => {
    if (!known.has(directory)) known.set(directory, readManifest(directory, inputs));
    return known.get(directory);
  };
  const files = paths.flatMap((path) => {
    if (inputs.kindOf(path) !== 'directory') {
      const manifest = manifestOf(dirname(path));
      const isPart = manifest?.files.some(({ name }) => name === basename(path)) === true;
      manifests.add(isPart ? manifest : undefined);
      return basename(path) === MANIFEST_NAME ? [] : [path];
    }
    const manifest = manifestOf(path);
    if (manifest === undefined) {
      manifests.add(undefined);
      return [path];
    }
    if (manifest.files.some(({ rows }) => rows === undefined)) {
      const message = `${path} has an export that is not complete; run \`export\` again first.`;
      throw new CommandError(EXIT.failed, message);
    }
    manifests.add(manifest);
    return manifest.files.filter(({ rows }) => rows !== 0).map(({ name }) => childOf(path, name));
  });
  const [first] = [...manifests].map((manifest) => manifest && importable(manifest));
  return { paths: files, manifest: manifests.size === 1 ? first : undefined };
}

function importable(manifest: ExportManifest): ImportableManifest {
  const { kind } = manifest;
  if (kind !== 'arrow') return { ...manifest, kind };
  throw new CommandError(EXIT.failed, 'Arrow cannot be imported; export with --format parquet.');
}
