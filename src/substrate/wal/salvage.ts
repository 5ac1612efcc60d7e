/**
 * Repairs a log that has lost entries, once its operator has accepted the loss:
 *
 *   stored   0 1 2 ✗ 4 5   (6 to 9 are gone)   10 11 12
 *   sound    0 1 2 · 4 5   ·  ·  ·  ·          10 11 12      · stands for a lost entry
 *
 * Every intact entry stays under its index, and the others are replaced (`lostEntry`). A changed
 * segment is written as a new file, and the old one is kept in another folder. After a crash during
 * the repair, it can be started again.
 */
import {
  type Disk,
  isPresent,
  makeDurableDirectory,
  parentDirectory,
  readWhole,
  replaceWhole,
} from '../../host/disk.ts';
import { checkHeader, checkSegment } from './check-segment.ts';
import type { ExtentRecord } from './extent.ts';
import type { LogLoss } from './log.ts';
import {
  encodeEntry,
  encodeSegmentHeader,
  entryBytes,
  intactEntries,
  parseSegmentName,
  type SegmentHeader,
  segmentName,
} from './log-format.ts';

export interface SalvageOptions {
  readonly disk: Disk;
  readonly name: string;
  readonly folder: string;
  readonly record: ExtentRecord;
  /** Folder for the replaced files, which is created when it is needed. */
  readonly aside: string;
}

type Range = readonly [from: number, until: number];

/** Ranges listed in the warning, because a failing disk may have damaged thousands of places. */
const RANGES_TOLD_MAX = 10;

interface Found {
  readonly first: number;
  readonly header: SegmentHeader;
  readonly path: string;
}

/** Returns the lost entries, or undefined if none are lost. */
export async function salvageLog(options: SalvageOptions): Promise<LogLoss | undefined> {
  const { name: log, record, aside } = options;
  const known = record.extent;
  const { first: kept = 0, next: durable = 0, epoch = 0, isOpen = false } = known ?? {};
  const found = await findSegments(options);
  const [oldest, newest] = [found[0], found.at(-1)];
  const lost: Range[] = [];
  const first = oldest?.first ?? durable;
  if (oldest !== undefined && first > 0) await markBeginning(options, oldest);
  if (known !== undefined && kept < first) lost.push([kept, first]);
  let next = first;
  let hasReplaced = false;
  for (const [at, segment] of found.entries()) {
    const rebuilt = await rebuild(options, segment, { following: found[at + 1], durable });
    lost.push(...rebuilt.lost);
    next = rebuilt.next;
    hasReplaced ||= rebuilt.isReplaced;
  }
  const hasLostEnd = isOpen && (newest === undefined || newest.first < durable);
  await record.save({ epoch, first, next, isOpen: false });
  if (lost.length === 0 && !hasLostEnd) return undefined;
  const what = lost.slice(0, RANGES_TOLD_MAX).map(([from, until]) => `${from} to ${until - 1}`);
  if (lost.length > RANGES_TOLD_MAX) what.push(`${lost.length - RANGES_TOLD_MAX} more ranges`);
  if (hasLostEnd) what.push(`all that came from ${durable} on`);
  return { log, entries: what.join(', '), replaced: hasReplaced ? aside : undefined };
}

/** If the header of a segment cannot be read, that of a neighbour is used. */
async function findSegments({ disk, folder }: SalvageOptions): Promise<readonly Found[]> {
  const found: { first: number; path: string; header: SegmentHeader | undefined }[] = [];
  for (const { name } of await disk.list(folder)) {
    const first = parseSegmentName(name);
    if (first === undefined) continue;
    const path = `${folder}/${name}`;
    const file = await disk.open(path, 'read');
    const header = await checkHeader(file, first).finally(() => file.close());
    found.push({ first, path, header: 'kind' in header ? undefined : header });
  }
  return found.map(({ first, path, header }, at) => {
    const near = found[at - 1]?.header ?? found[at + 1]?.header ?? { epoch: 0, salt: 0 };
    return { first, path, header: header ?? { ...near, first } };
  });
}

interface Rebuilt {
  readonly lost: readonly Range[];
  readonly next: number;
  readonly isReplaced: boolean;
}

/** Repairs one segment, so that a start can use it. */
async function rebuild(
  options: SalvageOptions,
  { first, header, path }: Found,
  deps: { readonly following: Found | undefined; readonly durable: number },
): Promise<Rebuilt> {
  const { disk } = options;
  const { following, durable } = deps;
  const file = await disk.open(path, 'read');
  const judged = following && { first: following.first, epoch: following.header.epoch };
  const { fault, next: sound } = await checkSegment(file, first, judged).finally(() =>
    file.close(),
  );
  if (fault?.kind !== 'damaged' && sound >= durable) {
    return { lost: [], next: sound, isReplaced: false };
  }

  const end = following?.first ?? Number.POSITIVE_INFINITY;
  const entries = intactEntries(await readWhole(disk, path), header, end);
  const until = following?.first ?? Math.max(durable, (entries.at(-1)?.index ?? first - 1) + 1);
  const sameOwner = following === undefined || following.header.epoch === header.epoch;
  const lost: Range[] = [];
  const parts: Uint8Array[] = [encodeSegmentHeader(header)];
  const fill = (from: number, to: number, loss: EntryLoss): void => {
    if (from === to) return;
    lost.push([from, to]);
    parts.push(fillers(header, { from, until: to, loss }));
  };
  let next = first;
  for (const { index, bytes } of entries) {
    fill(next, index, 'of-this-owner');
    parts.push(bytes);
    next = index + 1;
  }
  fill(next, until, sameOwner ? 'of-this-owner' : 'of-several-owners');
  await replaceSegment(options, path, parts);
  return { lost, next: until, isReplaced: true };
}

/** Puts a replacement for lost entries before the first entry, unless there is one. */
async function markBeginning(options: SalvageOptions, oldest: Found): Promise<void> {
  const bytes = await readWhole(options.disk, oldest.path);
  const [entry] = intactEntries(bytes, oldest.header, oldest.first + 1);
  if (entry !== undefined && lossOf(entry.payload) !== undefined) return;
  const first = oldest.first - 1;
  const header = { ...oldest.header, first };
  const range = { from: first, until: oldest.first, loss: 'of-several-owners' } as const;
  const path = `${options.folder}/${segmentName(first)}`;
  const segment = Buffer.concat([encodeSegmentHeader(header), fillers(header, range)]);
  await replaceWhole(options.disk, path, segment);
}

function fillers(
  { epoch, salt }: SegmentHeader,
  {
    from,
    until,
    loss,
  }: { readonly from: number; readonly until: number; readonly loss: EntryLoss },
): Uint8Array {
  const payload = lostEntry(loss);
  const bytes = new Uint8Array((until - from) * entryBytes(payload.length));
  const target = { bytes, view: new DataView(bytes.buffer) };
  let at = 0;
  for (let index = from; index < until; index++) {
    at = encodeEntry(target, at, { index, groupFirst: 0, epoch, salt }, payload);
  }
  return bytes;
}

async function replaceSegment(
  options: SalvageOptions,
  path: string,
  parts: readonly Uint8Array[],
): Promise<void> {
  const { disk, folder, aside } = options;
  await makeDurableDirectory(disk, aside, parentDirectory(parentDirectory(folder)));
  await disk.link(path, `${aside}${path.slice(folder.length)}`).catch((error: unknown) => {
    // The file is there after an interrupted attempt. The first copy is the right one.
    if (!isPresent(error)) throw error;
  });
  await disk.syncDirectory(aside);
  await replaceWhole(disk, path, Buffer.concat(parts));
}

/**
 * Entries that replace lost ones, in a log whose operator has accepted the loss. Every other entry
 * keeps its index, and no index is used twice. All real entries are longer than these.
 *
 * Definitions that later entries refer to may have been lost as well. If another owner has written
 * since, definitions from before the loss no longer apply.
 */
export type EntryLoss = 'of-this-owner' | 'of-several-owners';

const SEVERAL = 1;

function lostEntry(loss: EntryLoss): Uint8Array {
  return loss === 'of-this-owner' ? new Uint8Array(0) : Uint8Array.of(SEVERAL);
}

/** Undefined for an entry that was not lost. */
export function lossOf(payload: Uint8Array): EntryLoss | undefined {
  if (payload.length > 1) return undefined;
  return payload.length === 0 ? 'of-this-owner' : 'of-several-owners';
}
