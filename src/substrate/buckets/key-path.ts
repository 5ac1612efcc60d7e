/**
 * Maps each key to a unique path under the bucket's directory, keeping it as readable as possible:
 *
 *   load/2024/rows.csv       load/2024/rows.csv
 *   results/manifest         results/manifest%        a file without a dot ends with `%`
 *   v1.0/über alles.csv      v1%2E0/%C3%BCber%20alles.csv
 *   a//../b.csv              a/%-/%2E%2E/b.csv        an empty directory name is `%-`
 *   folder/                  folder/%
 *
 * Directory names never contain a dot, and file names contain one or end with `%`. The keys `a` and
 * `a/b` therefore cannot collide, and no name is hidden or escapes its directory. Hidden names are
 * reserved for internal use.
 *
 * File systems limit a name to 255 bytes, while an S3 key may have 1024 without a slash. A long
 * name is therefore split across directories: `<200 characters>%+/<the rest>`.
 */
import { BUCKET_NAME_PIECE_CHARS } from '../../base/limits/buckets.ts';

const CONTINUED = '%+';
const EMPTY_DIRECTORY_NAME = '%-';
const FILE_WITHOUT_DOT = '%';

/** Returns the relative path for a key. */
export function pathOfKey(key: string): string {
  const directories = key.split('/');
  const file = directories.pop() ?? '';
  return [...directories.map(directoryPath), filePath(file)].join('/');
}

/** The prefix of a key, decoded from the leading components of a path. */
export interface KeyPrefix {
  /** The escaped start of a long name that continues in the next component; otherwise ''. */
  readonly begun: string;
  /** The key up to the last complete name, including the slash after a directory. */
  readonly text: string;
}

/** Extends the key prefix of a directory by one of its entries. */
export function extendKeyPrefix(
  { begun, text }: KeyPrefix,
  { name, kind }: { readonly name: string; readonly kind: 'file' | 'folder' },
): KeyPrefix {
  if (kind === 'folder') {
    if (name.endsWith(CONTINUED)) {
      return { begun: begun + name.slice(0, -CONTINUED.length), text };
    }
    return {
      begun: '',
      text: `${text}${name === EMPTY_DIRECTORY_NAME ? '' : decoded(begun + name)}/`,
    };
  }
  const whole = begun + name;
  const isMarked = whole.endsWith(FILE_WITHOUT_DOT);
  return { begun: '', text: text + decoded(isMarked ? whole.slice(0, -1) : whole) };
}

function directoryPath(name: string): string {
  return name === '' ? EMPTY_DIRECTORY_NAME : splitLongName(encoded(name));
}

function filePath(name: string): string {
  const plain = name.replace(/[^A-Za-z0-9._=-]/gu, hex).replace(/^\./, hex);
  if (plain.includes('.') && plain.length <= BUCKET_NAME_PIECE_CHARS) return plain;
  return splitLongName(encoded(name)) + FILE_WITHOUT_DOT;
}

function encoded(name: string): string {
  return name.replace(/[^A-Za-z0-9_=-]/gu, hex);
}

function splitLongName(text: string): string {
  let path = '';
  let at = 0;
  for (; text.length - at > BUCKET_NAME_PIECE_CHARS; at += BUCKET_NAME_PIECE_CHARS) {
    path += `${text.slice(at, at + BUCKET_NAME_PIECE_CHARS)}${CONTINUED}/`;
  }
  return path + text.slice(at);
}

function hex(text: string): string {
  return Array.from(
    new TextEncoder().encode(text),
    (byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`,
  ).join('');
}

/** Returns an invalidly escaped string unchanged. No key maps to such a name. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch (error) {
    if (error instanceof URIError) return text;
    throw error;
  }
}
