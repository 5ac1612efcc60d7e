/**
 * Repairs a log that has lost entries, once the operator has accepted the loss:
 *
 *   stored     0 1 2 ✗ 4 5   (6 to 9 are gone)   10 11 12
 *   repaired   0 1 2 · 4 5   ·  ·  ·  ·          10 11 12      · placeholder for a lost entry
 *
 * Every intact entry keeps its index, and the others become placeholders (`lostEntry`). A repaired
 * segment is written as a new file, and the original is kept in a quarantine directory. The repair
 * can be rerun after a crash.
 */
import {
  type Disk,
  isPresent,
  makeDurableDirectory,
  parentDirectory,
  readWhole,
  replaceWhole,
} from '../../host/files/disk.ts';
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
  readonly directory: string;
  readonly record: ExtentRecord;
  /** Quarantine directory for the replaced files, created on demand. */
  readonly aside: string;
}

type Range = readonly [from: number, until: number];

/** Maximum number of ranges in the warning. A failing disk may have damaged thousands. */
const RANGES_REPORTED_MAX = 10;

interface FoundSegment {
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
  const ranges = lost
    .slice(0, RANGES_REPORTED_MAX)
    .map(([from, until]) => `${from} to ${until - 1}`);
  if (lost.length > RANGES_REPORTED_MAX)
    ranges.push(`${lost.length - RANGES_REPORTED_MAX} more ranges`);
  if (hasLostEnd) ranges.push(`all that came from ${durable} on`);
  return { log, entries: ranges.join(', '), replaced: hasReplaced ? aside : undefined };
}

/** If the header of a segment cannot be read, that of a neighbour is used. */
async function findSegments({
  disk,
  directory: dir,
}: SalvageOptions): Promise<readonly FoundSegment[]> {
  const found: { first: number; path: string; header: SegmentHeader | undefined }[] = [];
  for (const { name } of await disk.list(dir)) {
    const first = parseSegmentName(name);
    if (first === undefined) continue;
    const path = `${dir}/${name}`;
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

/** Repairs one segment so that recovery accepts it. */
async function rebuild(
  options: SalvageOptions,
  { first, header, path }: FoundSegment,
  deps: { readonly following: FoundSegment | undefined; readonly durable: number },
): Promise<Rebuilt> {
  const { disk } = options;
  const { following, durable } = deps;
  const file = await disk.open(path, 'read');
  const successor = following && { first: following.first, epoch: following.header.epoch };
  const { fault, next: intactUntil } = await checkSegment(file, first, successor).finally(() =>
    file.close(),
  );
  if (fault?.kind !== 'damaged' && intactUntil >= durable) {
    return { lost: [], next: intactUntil, isReplaced: false };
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
    parts.push(placeholders(header, { from, until: to, loss }));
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

/** Inserts a placeholder before the first entry, unless that entry already is one. */
async function markBeginning(options: SalvageOptions, oldest: FoundSegment): Promise<void> {
  const bytes = await readWhole(options.disk, oldest.path);
  const [entry] = intactEntries(bytes, oldest.header, oldest.first + 1);
  if (entry !== undefined && lossOf(entry.payload) !== undefined) return;
  const first = oldest.first - 1;
  const header = { ...oldest.header, first };
  const range = { from: first, until: oldest.first, loss: 'of-several-owners' } as const;
  const path = `${options.directory}/${segmentName(first)}`;
  const segment = Buffer.concat([encodeSegmentHeader(header), placeholders(header, range)]);
  await replaceWhole(options.disk, path, segment);
}

function placeholders(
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
  const { disk, directory: dir, aside } = options;
  await makeDurableDirectory(disk, aside, parentDirectory(parentDirectory(dir)));
  await disk.link(path, `${aside}${path.slice(dir.length)}`).catch((error: unknown) => {
    // An interrupted attempt has already saved the file. That first copy is the original.
    if (!isPresent(error)) throw error;
  });
  await disk.syncDirectory(aside);
  await replaceWhole(disk, path, Buffer.concat(parts));
}

/**
 * The kinds of placeholder for lost entries. Placeholders let every other entry keep its index, so
 * no index is reused. All real entries are longer than a placeholder.
 *
 * Definitions that later entries refer to may have been lost too. If another owner has written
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
