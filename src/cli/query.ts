/**
 * `tessera query SQL`: runs one statement and prints its rows. Parquet output is staged in a
 * temporary file, because the footer holds the row offsets.
 */
import { createReadStream } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { findServer, queryClient } from './client.ts';
import { CommandError, EXIT, exitWith } from './exit.ts';
import type { QueryFlags } from './flags.ts';
import { ResultOutput } from './result-output.ts';
import { explainQueryFailure, StatementRunner } from './run-statement.ts';
import { exportFile } from './transfer/export-file.ts';

/** `given` is the statement, or `-` for that of the standard input. */
export async function query(given: string, flags: QueryFlags): Promise<void> {
  try {
    const sql = given === '-' ? await text(process.stdin) : given;
    if (flags.format === 'parquet') await writeParquet(sql, flags);
    else {
      const output = new ResultOutput(flags.format);
      await new StatementRunner(findServer(flags, 'QUERY'), output).show(sql);
      await output.close();
    }
  } catch (error) {
    if (error instanceof CommandError) exitWith(error);
    throw error;
  }
}

async function writeParquet(sql: string, flags: QueryFlags): Promise<void> {
  if (process.stdout.isTTY) {
    throw new CommandError(EXIT.usage, 'Parquet is for files; add > rows.parquet');
  }
  const server = findServer(flags, 'QUERY');
  const directory = await mkdtemp(join(tmpdir(), 'tessera-query-'));
  try {
    const path = join(directory, 'rows.parquet');
    const rows = { client: queryClient(server), server, sql, path, kind: 'parquet' } as const;
    await exportFile({ ...rows, isCompressed: false, mapping: undefined, onRows: () => {} });
    await pipeline(createReadStream(path), process.stdout);
  } catch (error) {
    throw explainQueryFailure(error, sql, server);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
