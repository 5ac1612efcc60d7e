/**
 * Summarises the WAL entries of each generation of hot rows. Entries of sealed generations remain
 * until their segment is truncated, so the WAL may have generations that no tile references.
 */
import type { GenerationId, Nanos } from '../../base/brand.ts';
import { MalformedEntry, summarizeEntry } from '../../memory/api.ts';
import { METADATA_LOG } from '../../server/storage/data-directory.ts';
import { LogCorruption, lossOf } from '../../substrate/wal/api.ts';
import type { StoredDirectory } from './stored-directory.ts';

/** The WAL entries of one generation. */
interface LoggedGeneration {
  readonly log: string;
  entries: number;
  rows: number;
  /** Index of the generation's first entry in the log. */
  readonly first: number;
  last: number;
  from: Nanos | undefined;
  to: Nanos | undefined;
}

export type LoggedGenerations = ReadonlyMap<GenerationId, Readonly<LoggedGeneration>>;

/** Reads the WALs of all shards. Errors are added to `failures`. */
export async function loggedGenerations(
  directory: StoredDirectory,
  failures: string[],
): Promise<LoggedGenerations> {
  const found = new Map<GenerationId, LoggedGeneration>();
  for (const name of directory.logNames.filter((log) => log !== METADATA_LOG)) {
    const log = await directory.log(name);
    for await (const { index, payload } of directory.entries(log, log.first)) {
      if (lossOf(payload) !== undefined) continue;
      try {
        const { generation, rows, times } = summarizeEntry(payload);
        const logged = found.get(generation) ?? newGeneration(name, index);
        found.set(generation, logged);
        logged.entries += 1;
        logged.rows += rows;
        logged.last = index;
        logged.from = least(logged.from, times?.from);
        logged.to = most(logged.to, times?.to);
      } catch (error) {
        if (!(error instanceof MalformedEntry)) throw error;
        failures.push(`entry ${index} of the log ${name} is malformed: ${error.message}`);
      }
    }
    if (log.damage !== undefined) {
      failures.push(new LogCorruption(log.damage, log.damage.why).message);
    }
  }
  return found;
}

function newGeneration(log: string, first: number): LoggedGeneration {
  return { log, first, last: first, entries: 0, rows: 0, from: undefined, to: undefined };
}

function least(a: Nanos | undefined, b: Nanos | undefined): Nanos | undefined {
  return a === undefined || (b !== undefined && b < a) ? b : a;
}

function most(a: Nanos | undefined, b: Nanos | undefined): Nanos | undefined {
  return a === undefined || (b !== undefined && b > a) ? b : a;
}
