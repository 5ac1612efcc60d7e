/**
 * `tessera inspect log`: shows the segments and entries of the WAL and the metadata log, any
 * corruption, and how recovery would handle it.
 *
 * Exits with an error if a log is corrupt, so that scripts can check a backup. A torn tail is not
 * corruption: recovery truncates it. Without --log it also fails if tile objects are missing or
 * have the wrong size, because intact logs alone lack all older rows.
 */
import { basename } from 'node:path';
import type { LogIndex } from '../../base/brand.ts';
import { METADATA_LOG } from '../../server/storage/data-directory.ts';
import { LogCorruption, type StoredError, type StoredLog } from '../../substrate/wal/api.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { InspectLogFlags } from '../flags.ts';
import { describeBatch, describeRecord, type EntryContent, NameBook } from './entry-content.ts';
import { lostObjects } from './objects.ts';
import { explain, type Item, remark, report } from './report.ts';
import { StoredDirectory } from './stored-directory.ts';
import { aligned, countText, sizeText } from './text.ts';

export async function inspectLog(path: string, flags: InspectLogFlags): Promise<void> {
  await report(flags, () => logItems(path, flags));
}

async function* logItems(path: string, flags: InspectLogFlags): AsyncGenerator<Item> {
  const entriesMax = count('--entries', flags.entries);
  const from = flags.from === undefined ? undefined : count('--from', flags.from);
  const directory = await StoredDirectory.open(path);
  const failures: string[] = [];
  for (const name of flags.log === undefined ? directory.logNames : [flags.log]) {
    const log = await directory.log(name);
    yield* segmentItems(name, log, directory.inUse);
    const start = from ?? Math.max(log.first, endOf(log) - entriesMax);
    yield* entryItems({
      directory,
      name,
      log,
      from: start as LogIndex,
      entriesMax,
      failures,
    });
    const { damage } = log;
    if (damage !== undefined) failures.push(new LogCorruption(damage, damage.why).message);
  }
  for (const { message } of await directory.missing()) failures.push(message);
  if (flags.log === undefined && failures.length === 0) {
    const loss = await lostObjects(directory);
    if (loss !== undefined) failures.push(`${loss}: tessera inspect objects names them`);
  }
  if (failures.length > 0) throw new CommandError(EXIT.failed, failures.join('\ntessera: '));
}

/** The index after the last entry that can be read. */
function endOf(log: StoredLog): number {
  return log.segments.reduce((end, { next }) => Math.max(end, next), 0);
}

function* segmentItems(log: string, stored: StoredLog, inUse: boolean): Generator<Item> {
  const { segments, damage, tornTail } = stored;
  const bytes = segments.reduce((sum, segment) => sum + segment.bytes, 0);
  const entries = segments.reduce((sum, { first, next }) => sum + next - first, 0);
  const state = damage !== undefined ? 'damaged' : tornTail !== undefined ? 'torn' : 'sound';
  yield {
    text:
      `log ${log}: ${countText(entries, 'entry', 'entries')} in ` +
      `${countText(segments.length, 'segment')}, ${sizeText(bytes)}, ${state}`,
    json: { kind: 'log', log, state, entries, segments: segments.length, bytes },
  };
  const lines = aligned(
    segments.map(({ file, first, next, epoch, bytes }) => [
      `  ${basename(file)}`,
      next === first ? 'no entries' : `entries ${first} to ${next - 1}`,
      `epoch ${epoch ?? '?'}`,
      sizeText(bytes),
    ]),
  );
  for (const [at, { file, first, next, epoch, bytes, fault }] of segments.entries()) {
    const entries = next - first;
    yield {
      text: lines[at] ?? '',
      json: { kind: 'segment', log, file, first, entries, epoch: epoch ?? null, bytes },
    };
    if (fault !== undefined) yield damageItem(log, fault, inUse);
  }
}

function damageItem(log: string, damage: StoredError, inUse: boolean): Item {
  const { kind, file, offset, index, bytes, why } = damage;
  const onStart = whatStartDoes(damage, inUse);
  return {
    text: `    ${kind} at offset ${offset} (entry ${index}): ${why}; ${onStart}`,
    json: { kind: 'fault', log, fault: kind, file, offset, index, bytes, why, onStart },
  };
}

function whatStartDoes({ kind, bytes }: StoredError, inUse: boolean): string {
  if (kind === 'damaged') return 'startup fails and reports this offset';
  if (inUse) return 'the server is writing here, or will truncate it when it restarts';
  return `startup truncates these ${countText(bytes, 'byte')}, which were never acknowledged`;
}

interface EntriesOptions {
  readonly directory: StoredDirectory;
  readonly name: string;
  readonly log: StoredLog;
  readonly from: LogIndex;
  readonly entriesMax: number;
  readonly failures: string[];
}

async function* entryItems(options: EntriesOptions): AsyncGenerator<Item> {
  const { directory, name, log, from, entriesMax, failures } = options;
  if (entriesMax === 0) return;
  let left = entriesMax;
  const describe = name === METADATA_LOG ? describeRecord : describeBatch(await names(directory));
  for await (const { index, payload } of directory.entries(log, from)) {
    const content = describe(payload, index);
    if (content.kind === 'unreadable') {
      failures.push(`entry ${index} of the log ${name} is malformed: ${content.text}`);
    }
    yield entryItem({ log: name, index, bytes: payload.length }, content);
    left -= 1;
    if (left === 0) return;
  }
}

function entryItem(
  entry: { readonly log: string; readonly index: LogIndex; readonly bytes: number },
  { kind, text, json }: EntryContent,
): Item {
  return {
    text: `  ${entry.index}  ${sizeText(entry.bytes)}  ${text}`,
    json: { kind: 'entry', ...entry, [kind]: json },
  };
}

/** The names of tables, if the catalog can be read. The log can be shown without them. */
async function names(directory: StoredDirectory): Promise<NameBook> {
  try {
    return new NameBook((await directory.catalog()).state);
  } catch (error) {
    const { message } = explain(error);
    remark(`tables are shown by their ids, as the catalog cannot be read: ${message}`);
    return new NameBook(undefined);
  }
}

function count(flag: string, text: string): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(value)) return value;
  throw new CommandError(EXIT.usage, `${flag} is '${text}'; expected a number, 0 or more`);
}
