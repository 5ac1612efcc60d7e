/**
 * Compares the files of a repository with what its restore points need. Deletion, repair and the
 * reports of health all rest on this one answer.
 *
 *   checkpoints of all chains ─► segments, objects and manifests ─► the objects in those manifests
 *
 *   stored, but not reached   garbage
 *   reached, but not stored   missing; the spans that need it are incomplete
 */
import { FingerprintSet } from '../../base/collections/fingerprint-set.ts';
import { BACKUP_SURVEYED_KEYS_MAX } from '../../base/limits/backup.ts';
import { KEYS_PER_TURN } from '../../base/limits/manifests.ts';
import { nextTurn } from '../../host/timers.ts';
import { isManifestKey, objectsInManifests, prefixesOf, tableOfKey } from '../../magnetic/api.ts';
import type { StoredObjects } from '../../substrate/objects/api.ts';
import { copiesIn, type WantedObject } from '../archive/object-copies.ts';
import { type Chains, listKeys, missingSegments } from '../repository/chains.ts';
import {
  BUNDLES,
  type CheckpointName,
  OBJECTS,
  objectKey,
  parseSegmentRange,
  SEGMENTS,
  segmentKey,
} from '../repository/layout.ts';
import { ChainNeeds, type NeededFile } from './chain-needs.ts';

/** Consecutive restore points, of which some or all cannot be restored. */
export interface IncompleteSpan {
  readonly chain: string;
  readonly fromMs: number;
  /** Infinite if it reaches the end of the chain. */
  readonly untilMs: number;
  /** Names one of the files. */
  readonly reason: string;
}

export interface Survey {
  /** The keys of unneeded files. They mean nothing unless `unreadable` is empty. */
  readonly garbage: readonly string[];
  /** Names the checkpoints and segments that could not be read. */
  readonly unreadable: readonly string[];
  /** Objects and manifests that are needed, but are not there or could not be read. */
  readonly missing: readonly WantedObject[];
  readonly incomplete: readonly IncompleteSpan[];
}

export class Reachability {
  readonly #metadataLog: string;
  #chains = new Map<string, ChainNeeds>();

  constructor(metadataLog: string) {
    this.#metadataLog = metadataLog;
  }

  /** The number of checkpoints that need not be read again. */
  get knownCheckpoints(): number {
    return [...this.#chains.values()].reduce((sum, { spans }) => sum + spans.length, 0);
  }

  /** `roots` has the checkpoints to retain. Calls must not overlap. */
  async survey(objects: StoredObjects, roots: Chains): Promise<Survey> {
    const earlier = this.#chains;
    const chains = new Map<string, ChainNeeds>();
    for (const [chain, checkpoints] of roots) {
      const known = earlier.get(chain);
      const needs = known?.isPrefixOf(checkpoints) ? known : new ChainNeeds(this.#metadataLog);
      await needs.update(objects, checkpoints);
      chains.set(chain, needs);
    }
    this.#chains = chains;
    const { garbage, missing, lacks } = await surveyObjects(objects, namedBy(chains.values()));
    // In this order, a segment that is bundled meanwhile is listed at least once.
    const segments = [
      ...(await listKeys(objects, SEGMENTS)),
      ...(await listKeys(objects, BUNDLES)),
    ];
    const firstNeeded = new Map(
      [...chains].map(([chain, { spans }]) => [
        chain,
        spans.reduce((least, span) => Math.min(least, span.firstNeeded), Number.POSITIVE_INFINITY),
      ]),
    );
    const unneeded = segments.filter((key) => {
      const range = parseSegmentRange(key);
      return range && range.last < (firstNeeded.get(range.chain) ?? Number.POSITIVE_INFINITY);
    });
    return {
      garbage: [...unneeded, ...garbage].slice(0, BACKUP_SURVEYED_KEYS_MAX),
      unreadable: [...chains.values()].flatMap((one) => one.unreadable.map(({ reason }) => reason)),
      missing,
      incomplete: [...chains].flatMap(([chain, needs]) =>
        incompleteSpans(roots.get(chain)![0]!, needs, { segments, lacks }),
      ),
    };
  }
}

function namedBy(chains: Iterable<ChainNeeds>): readonly NeededFile[] {
  const named = new Map<string, NeededFile>();
  for (const { files } of chains) {
    for (const [key, needed] of files) if (!named.get(key)?.file) named.set(key, needed);
  }
  return [...named.values()];
}

/** `lacks` says what is wrong with a named file, or with an object of a named manifest. */
async function surveyObjects(objects: StoredObjects, named: readonly NeededFile[]) {
  const missing = new Map<string, WantedObject>();
  const lacks = new Map<string, string>();
  const noteMissing = (wanted: WantedObject, root: string, state = 'missing'): void => {
    if (missing.size < BACKUP_SURVEYED_KEYS_MAX) missing.set(wanted.key, wanted);
    lacks.set(root, `${objectKey(wanted.key)} is ${state}`);
  };
  /** Any object of these tables may be in a manifest that could not be read. */
  const unknownTables = new Set<number>();
  const walk = async (visit: (wanted: WantedObject, root: string) => void): Promise<void> => {
    for (const [at, { key, file }] of named.entries()) {
      visit(file ?? { key }, key);
      if ((at + 1) % KEYS_PER_TURN === 0) await nextTurn();
    }
    // A manifest that no checkpoint has seen holds only objects that are named in other ways.
    const manifests = named.flatMap(({ key, file }) => (file && isManifestKey(key) ? file : []));
    let at = 0;
    const contents = objectsInManifests(copiesIn(objects), manifests, ({ manifest, state }) => {
      at += 1;
      unknownTables.add(tableOfKey(manifest.key));
      noteMissing(manifest, manifest.key, state);
    });
    for await (const files of contents) {
      const { key } = manifests[at++]!;
      for (const file of files) visit(file, key);
    }
  };

  const reached = new FingerprintSet();
  await walk(({ key }) => reached.add(key));
  const garbage: string[] = [];
  let listed = 0;
  for (const prefix of prefixesOf()) {
    for await (const copy of objects.list(objectKey(prefix))) {
      if (++listed % KEYS_PER_TURN === 0) await nextTurn();
      const key = copy.slice(OBJECTS.length);
      if (reached.mark(key) || unknownTables.has(tableOfKey(key))) continue;
      if (garbage.length < BACKUP_SURVEYED_KEYS_MAX) garbage.push(copy);
    }
  }
  if (reached.unmarked > 0) {
    await walk((wanted, root) => reached.isUnmarked(wanted.key) && noteMissing(wanted, root));
  }
  return { garbage, missing: [...missing.values()], lacks };
}

function incompleteSpans(
  oldest: CheckpointName,
  { spans, files, unreadable, end }: ChainNeeds,
  stored: { readonly segments: readonly string[]; readonly lacks: ReadonlyMap<string, string> },
): readonly IncompleteSpan[] {
  const { chain } = oldest;
  const gaps = missingSegments(stored.segments, chain);
  const lacking = [...stored.lacks.keys()].flatMap((key) => files.get(key) ?? []);
  const found: IncompleteSpan[] = [];
  const add = (fromMs: number, untilMs = Number.POSITIVE_INFINITY, reason?: string): void => {
    if (reason === undefined) return;
    const adjoining = found.at(-1)?.untilMs === fromMs ? found.pop() : undefined;
    found.push({ chain, fromMs, reason, ...adjoining, untilMs });
  };
  // For any later checkpoint that is damaged, a restore falls back to the one before it.
  if (spans[0]?.segment !== oldest.segment) add(oldest.atMs, spans[0]?.atMs, unreadable[0]?.reason);
  for (const [at, { atMs, segment, firstNeeded }] of spans.entries()) {
    const next = spans[at + 1];
    const gap = gaps(firstNeeded, next?.segment ?? Math.max(segment, end));
    const file = lacking.find(({ first, last }) => first <= segment && segment <= last);
    const reason =
      gap === undefined
        ? (unreadable.find(({ span }) => span === segment)?.reason ??
          stored.lacks.get(file?.key ?? ''))
        : `${segmentKey(chain, gap)} is missing`;
    add(atMs, next?.atMs, reason);
  }
  return found;
}
