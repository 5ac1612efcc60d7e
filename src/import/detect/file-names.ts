/** What the name of a file in a directory or an archive says about whether it has rows. */
import { withoutSuffixes } from './file-kind.ts';

const DATA = /\.(?:csv|tsv|tab|txt|dat|json|jsonl|ndjson|lp|line|parquet|xlsx|zip|gz|zst)$/i;
const REASONS: readonly (readonly [RegExp, string])[] = [
  [/(?:^|\/)(?:__MACOSX(?:\/|$)|\.(?!\.?\/)|~\$)/, 'hidden'],
  [
    /(?:^|\/)_(?:SUCCESS|(?:common_)?metadata|temporary|delta_log|spark_metadata|(?:committed|started)_\w+)(?:\/|$)/,
    'metadata of the program that wrote the files',
  ],
  [/\.(?:pdf|html?|docx?|md|png|jpe?g|gif|xml|xsd|prj)$/i, 'a document or a picture'],
];

/** Returns the reason not to open a file. `path` is relative to the directory or archive. */
export function whyIgnored(path: string, bytes?: number): string | undefined {
  return (
    REASONS.find(([pattern]) => pattern.test(path))?.[1] ?? (bytes === 0 ? 'empty' : undefined)
  );
}

/** Whether the extension promises rows, so that it is an error if they cannot be read. */
export function hasDataExtension(name: string): boolean {
  return DATA.test(name) || DATA.test(withoutSuffixes(name));
}
