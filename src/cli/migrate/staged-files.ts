/**
 * Rows travel from the source to the target as files, which are then sent like those of any import.
 * This module writes local files from the Query API, and sends files. unload.ts has the other way
 * to get them.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { csvLine, type TextRow } from '../../codecs/text/api.ts';
import { randomId } from '../../host/random-id.ts';
import { type DoneRows, scanMappedFiles, sendImport } from '../../import/send/api.ts';
import { exportFile } from '../transfer/export-file.ts';
import { exportedFile } from '../transfer/exported-file.ts';
import type { InputFiles } from '../transfer/input-files.ts';
import { localFiles } from '../transfer/local-files.ts';
import { openSender } from '../transfer/open-sender.ts';
import { ParseThreads } from '../transfer/parse-threads.ts';
import { retrying } from './sides.ts';
import type { TablePair } from './table-pair.ts';

export interface StagedFiles {
  readonly inputs: InputFiles;
  readonly paths: readonly string[];
  readonly kind: 'csv' | 'parquet';
  remove(): Promise<void> | void;
}

export interface Sending {
  /** The id of the load. */
  readonly load: string;
  readonly version: number;
  readonly onDone: (rows: DoneRows) => void;
}

const NAME_LENGTH = 16;
const REQUESTS_AT_ONCE = 8;

/** `rows` is a result of TablePair.rowsSql(). */
export async function stageQuery(table: TablePair, rows: string, directory: string) {
  const { query: client, server } = table.sides.source;
  const staged = newFile(directory, 'csv.gz');
  // An append-only table keeps the order in which its rows arrive.
  const order = table.kind.keepsEqualRows ? ' ORDER BY time' : '';
  const sql = `SELECT ${table.stagedColumns} FROM ${rows}${order}`;
  const file = { path: staged.paths[0]!, kind: 'csv', isCompressed: true } as const;
  await retrying(() =>
    exportFile({ ...file, client, server, sql, mapping: undefined, onRows() {} }),
  );
  return staged;
}

/** Each row has a cell for each of the table's columns. */
export function stageRows(table: TablePair, rows: readonly TextRow[], directory: string) {
  const staged = newFile(directory, 'csv');
  const own = table.columnsOn(table.sides.source);
  const positions = own.map((column) => table.columns.indexOf(column));
  const lines = rows.map((row) =>
    csvLine(
      positions.map((at) => row[at] ?? null),
      { empty: '""' },
    ),
  );
  writeFileSync(staged.paths[0]!, csvLine(own.map((each) => table.aliasOf(each))) + lines.join(''));
  return staged;
}

/** Resolves when the target has stored or rejected every row, and removes the files. */
export async function sendStaged(table: TablePair, staged: StagedFiles, sending: Sending) {
  const { inputs, paths, kind } = staged;
  const { load, version, onDone } = sending;
  const { mapping, sides, name } = table;
  const columns = table.columnsOn(sides.source).map((column) => table.aliasOf(column));
  const parsers = new ParseThreads();
  try {
    await table.requireSameColumns();
    const opened = [];
    for (const path of paths)
      opened.push(await exportedFile(inputs, path, { kind, columns, mapping }));
    const { files } = await scanMappedFiles(inputs, opened, mapping);
    const to = { ...name, version, load, isHistory: true };
    await sendImport(
      inputs,
      { files, mapping, onBytes() {}, parsers },
      {
        ...openSender(sides.target.write, to, () => {}),
        connections: REQUESTS_AT_ONCE,
        signal: new AbortController().signal,
        name: randomId(NAME_LENGTH),
        onDone,
      },
    );
  } finally {
    await parsers.close();
    await staged.remove();
  }
}

function newFile(directory: string, extension: string): StagedFiles {
  mkdirSync(directory, { recursive: true });
  const path = join(directory, `${randomId(NAME_LENGTH)}.${extension}`);
  const remove = () => rmSync(path, { force: true });
  return { inputs: localFiles, paths: [path], kind: 'csv', remove };
}
