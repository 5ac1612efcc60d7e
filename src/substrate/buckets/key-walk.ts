/**
 * Lists the keys in a bucket's directory in UTF-8 byte order, skipping subdirectories that cannot
 * contain a match.
 */
import { type Disk, ifMissing } from '../../host/files/disk.ts';
import { extendKeyPrefix, type KeyPrefix, pathOfKey } from './key-path.ts';

export interface KeyFilter {
  readonly prefix: string;
  /** Only list keys that sort after this one. */
  readonly after?: string | undefined;
}

interface WalkPosition extends KeyPrefix {
  /** The path relative to the bucket's directory: '' or ending in a slash. */
  readonly path: string;
}

interface Item extends WalkPosition {
  readonly isDirectory: boolean;
  readonly order: Uint8Array;
}

const ROOT: WalkPosition = { path: '', begun: '', text: '' };

export async function* walkKeys(
  disk: Disk,
  dir: string,
  { prefix, after = '' }: KeyFilter,
): AsyncGenerator<string> {
  const afterBytes = Buffer.from(after);
  yield* walk(ROOT);

  async function* walk(within: WalkPosition): AsyncGenerator<string> {
    for (const item of await itemsOf(disk, dir, within)) {
      const { text, path, isDirectory, order } = item;
      if (isDirectory) {
        const mayMatch = text.startsWith(prefix) || prefix.startsWith(text);
        const mayFollow = after.startsWith(text) || Buffer.compare(order, afterBytes) > 0;
        if (mayMatch && mayFollow) yield* walk(item);
      } else if (text.startsWith(prefix) && Buffer.compare(order, afterBytes) > 0) {
        // Skip externally created files whose path corresponds to no key.
        if (pathOfKey(text) === path) yield text;
      }
    }
  }
}

/** Lists entries in key order. A directory sorts as its name followed by `/`. */
async function itemsOf(disk: Disk, dir: string, within: WalkPosition): Promise<readonly Item[]> {
  const items: Item[] = [];
  const path = `${dir}/${within.path}`.slice(0, -1);
  for (const entry of (await disk.list(path).catch(ifMissing)) ?? []) {
    if (entry.name.startsWith('.')) continue;
    const part = extendKeyPrefix(within, entry);
    const isDirectory = entry.kind === 'folder';
    const path = `${within.path}${entry.name}${isDirectory ? '/' : ''}`;
    if (part.begun === '')
      items.push({ ...part, path, isDirectory, order: Buffer.from(part.text) });
    else items.push(...(await itemsOf(disk, dir, { ...part, path })));
  }
  return items.sort((a, b) => Buffer.compare(a.order, b.order));
}
