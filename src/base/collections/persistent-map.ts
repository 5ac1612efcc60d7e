/**
 * An immutable map that is cheap to copy with a change, for states that result from many records.
 *
 *     branch   16 children, by the next 4 bits of the key's hash
 *     bucket   up to 32 keys and their values; more when all 32 bits of the hash are used
 *
 * This is a hash trie: a change copies the path from the root, some five small arrays for a million
 * entries, and shares the rest with the previous map. A change of many entries copies each branch
 * once: the new branches carry the token of the change, and are modified in place until it ends.
 * Buckets are always copied, because arrays that grow in place keep spare room. A look-up hashes
 * the key once, or not at all if one bucket has all entries. The order of iteration is arbitrary;
 * `sortedKeys` is computed once per copy, when it is needed.
 *
 * The package `immutable` (5.2) has such a map too, which has other strengths:
 *
 *                                           this file    immutable
 *   look-up among 10 dimensions                 14 ns        21 ns
 *   look-up among 2,000 measures                66 ns        61 ns
 *   look-up among 100,000 tiles                 82 ns       343 ns
 *   change of one of 100,000 tiles             830 ns       120 ns     less frequent than look-ups
 *   memory for each of a million tiles       26 bytes     98 bytes
 *   code in the program                          6 KB       156 KB
 *
 * persistent-map.bench.ts measures the first four figures, for any map that is added to it.
 */

const BITS = 4;
const WIDTH = 1 << BITS;
const HASH_BITS = 32;
const BUCKET_MAX = 32;

/** The token of one change, with the number of entries that it has added so far. */
interface Change {
  added: number;
}

interface Bucket<K, V> {
  readonly kind: 'bucket';
  readonly keys: readonly K[];
  readonly values: readonly V[];
}

interface Branch<K, V> {
  readonly kind: 'branch';
  readonly madeBy: Change;
  readonly children: (Trie<K, V> | undefined)[];
}

type Trie<K, V> = Bucket<K, V> | Branch<K, V>;

/** A key, and the bits of its hash that select the next child. */
interface KeyPath<K> {
  readonly key: K;
  readonly hash: number;
  readonly shift: number;
}

export class PersistentMap<K extends string | number, V> implements ReadonlyMap<K, V> {
  readonly size: number;
  readonly #root: Trie<K, V> | undefined;
  #sortedKeys: readonly K[] | undefined;

  private constructor(root: Trie<K, V> | undefined, size: number) {
    this.#root = root;
    this.size = size;
  }

  static empty<K extends string | number, V>(): PersistentMap<K, V> {
    return new PersistentMap<K, V>(undefined, 0);
  }

  static of<K extends string | number, V>(entries: Iterable<readonly [K, V]>): PersistentMap<K, V> {
    const all = new Map(entries);
    return new PersistentMap(trieOf(all, [...all.keys()], 0, { added: 0 }), all.size);
  }

  get(key: K): V | undefined {
    const bucket = bucketOf(this.#root, key);
    return bucket?.values[bucket.keys.indexOf(key)];
  }

  has(key: K): boolean {
    return bucketOf(this.#root, key)?.keys.includes(key) ?? false;
  }

  with(key: K, value: V): PersistentMap<K, V> {
    return this.withAll([[key, value]]);
  }

  withAll(entries: Iterable<readonly [K, V]>): PersistentMap<K, V> {
    const change: Change = { added: 0 };
    let root = this.#root;
    for (const [key, value] of entries) {
      root = withEntry(root, { key, hash: hashOf(key), shift: 0 }, value, change);
    }
    return new PersistentMap(root, this.size + change.added);
  }

  without(key: K): PersistentMap<K, V> {
    return this.withoutAll([key]);
  }

  withoutAll(keys: Iterable<K>): PersistentMap<K, V> {
    const change: Change = { added: 0 };
    let root = this.#root;
    for (const key of keys) {
      root = root && withoutKey(root, { key, hash: hashOf(key), shift: 0 }, change);
    }
    return change.added === 0 ? this : new PersistentMap(root, this.size + change.added);
  }

  /**
   * The keys that only one of the maps has, or whose values are not identical. Parts that the maps
   * share are skipped, so comparing a map with an earlier version costs as much as the changes.
   */
  changedKeys(earlier: PersistentMap<K, V>): ReadonlySet<K> {
    const changed = new Set<K>();
    const compare = (a: Trie<K, V> | undefined, b: Trie<K, V> | undefined): void => {
      if (a === b) return;
      if (a?.kind === 'branch' && b?.kind === 'branch') {
        for (let slot = 0; slot < WIDTH; slot++) compare(a.children[slot], b.children[slot]);
        return;
      }
      for (const key of [...bucketsOf(a), ...bucketsOf(b)].flatMap(({ keys }) => keys)) {
        const isSame = this.get(key) === earlier.get(key) && this.has(key) === earlier.has(key);
        if (!isSame) changed.add(key);
      }
    };
    compare(this.#root, earlier.#root);
    return changed;
  }

  /** The keys in ascending order: numbers by value, texts by UTF-16 code unit. */
  get sortedKeys(): readonly K[] {
    this.#sortedKeys ??= [...this.keys()].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
    return this.#sortedKeys;
  }

  *entries(): MapIterator<[K, V]> {
    for (const { keys, values } of bucketsOf(this.#root)) {
      for (let i = 0; i < keys.length; i++) yield [keys[i]!, values[i]!];
    }
  }

  *keys(): MapIterator<K> {
    for (const { keys } of bucketsOf(this.#root)) yield* keys;
  }

  *values(): MapIterator<V> {
    for (const { values } of bucketsOf(this.#root)) yield* values;
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries();
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const [key, value] of this.entries()) visit(value, key, this);
  }
}

/**
 * Numbers are ids that count up, so their low bits are well distributed. Names are hashed by
 * FNV-1a.
 */
function hashOf(key: string | number): number {
  if (typeof key === 'number') return key;
  let hash = 0x811c9dc5;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  return hash ^ (hash >>> 15);
}

function slotAt(hash: number, shift: number): number {
  return (hash >>> shift) & (WIDTH - 1);
}

/** The bucket in which the key belongs, if there is one. */
function bucketOf<K extends string | number, V>(
  root: Trie<K, V> | undefined,
  key: K,
): Bucket<K, V> | undefined {
  // A schema with few names has a single bucket. It is searched for every record of a new series.
  if (root?.kind !== 'branch') return root;
  const hash = hashOf(key);
  let node: Trie<K, V> | undefined = root;
  for (let shift = 0; node?.kind === 'branch'; shift += BITS) {
    node = node.children[slotAt(hash, shift)];
  }
  return node;
}

function* bucketsOf<K, V>(root: Trie<K, V> | undefined): Generator<Bucket<K, V>> {
  const waiting = [root];
  while (waiting.length > 0) {
    const node = waiting.pop();
    if (node?.kind === 'bucket') yield node;
    else if (node !== undefined) waiting.push(...node.children);
  }
}

/**
 * Builds a trie from all keys at once. Adding them one by one would copy each bucket many times.
 */
function trieOf<K extends string | number, V>(
  all: ReadonlyMap<K, V>,
  keys: readonly K[],
  shift: number,
  madeBy: Change,
): Trie<K, V> | undefined {
  if (keys.length === 0) return undefined;
  if (keys.length <= BUCKET_MAX || shift >= HASH_BITS) {
    return { kind: 'bucket', keys: [...keys], values: keys.map((key) => all.get(key)!) };
  }
  const parts = Array.from({ length: WIDTH }, (): K[] => []);
  for (const key of keys) parts[slotAt(hashOf(key), shift)]!.push(key);
  const children = parts.map((part) => trieOf(all, part, shift + BITS, madeBy));
  return { kind: 'branch', madeBy, children };
}

function withEntry<K extends string | number, V>(
  node: Trie<K, V> | undefined,
  keyPath: KeyPath<K>,
  value: V,
  change: Change,
): Trie<K, V> {
  const { key, hash, shift } = keyPath;
  if (node === undefined) {
    change.added++;
    return { kind: 'bucket', keys: [key], values: [value] };
  }
  if (node.kind === 'branch') {
    const mutable = mutableBranch(node, change);
    const slot = slotAt(hash, shift);
    const below = { key, hash, shift: shift + BITS };
    mutable.children[slot] = withEntry(mutable.children[slot], below, value, change);
    return mutable;
  }
  const at = node.keys.indexOf(key);
  if (at < 0 && node.keys.length >= BUCKET_MAX && shift < HASH_BITS) {
    return withEntry(splitBucket(node, shift, change), keyPath, value, change);
  }
  if (at >= 0) return { ...node, values: node.values.with(at, value) };
  change.added++;
  return { kind: 'bucket', keys: [...node.keys, key], values: [...node.values, value] };
}

/** Makes a branch from a full bucket. */
function splitBucket<K extends string | number, V>(
  bucket: Bucket<K, V>,
  shift: number,
  change: Change,
): Trie<K, V> {
  const children = new Array<Trie<K, V> | undefined>(WIDTH).fill(undefined);
  let branch: Trie<K, V> = { kind: 'branch', madeBy: change, children };
  bucket.keys.forEach((key, i) => {
    branch = withEntry(branch, { key, hash: hashOf(key), shift }, bucket.values[i]!, change);
  });
  // These entries were counted twice, because they had been added before.
  change.added -= bucket.keys.length;
  return branch;
}

/** Undefined when no entry is left. */
function withoutKey<K extends string | number, V>(
  node: Trie<K, V>,
  keyPath: KeyPath<K>,
  change: Change,
): Trie<K, V> | undefined {
  const { key, hash, shift } = keyPath;
  if (node.kind === 'branch') {
    const slot = slotAt(hash, shift);
    const child = node.children[slot];
    const left = child && withoutKey(child, { key, hash, shift: shift + BITS }, change);
    if (left === child) return node;
    const mutable = mutableBranch(node, change);
    mutable.children[slot] = left;
    return left === undefined && mutable.children.every((one) => one === undefined)
      ? undefined
      : mutable;
  }
  const at = node.keys.indexOf(key);
  if (at < 0) return node;
  change.added--;
  if (node.keys.length === 1) return undefined;
  return { kind: 'bucket', keys: without(node.keys, at), values: without(node.values, at) };
}

function without<T>(list: readonly T[], at: number): readonly T[] {
  return [...list.slice(0, at), ...list.slice(at + 1)];
}

function mutableBranch<K, V>(node: Branch<K, V>, change: Change): Branch<K, V> {
  if (node.madeBy === change) return node;
  return { kind: 'branch', madeBy: change, children: [...node.children] };
}
