/** Inspects the cells of `tessera serve --cells` through its files and its log. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CellsJson } from '../../../src/cells/cells-file.ts';
import type { AccessKey } from '../../../src/host/credentials.ts';
import type { Signer } from '../clients/sign.ts';
import type { Tessera } from './tessera.ts';

export interface Account extends Signer {
  readonly id: string;
  readonly cell: string;
}

export function cellsOf({ dataDir }: Pick<Tessera, 'dataDir'>): CellsJson {
  return JSON.parse(readFileSync(join(dataDir, 'cells.json'), 'utf8'));
}

/** Returns the accounts in cell order; `url` is the address of the account's cell. */
export function accountsOf(tessera: Pick<Tessera, 'dataDir'>): readonly Account[] {
  const { cells, accounts = {} } = cellsOf(tessera);
  const text = readFileSync(join(tessera.dataDir, 'credentials.json'), 'utf8');
  const { keys } = JSON.parse(text) as { readonly keys: readonly AccessKey[] };
  return keys.map(({ accountId: id = '', accessKeyId, secretAccessKey }) => {
    const cell = accounts[id] ?? '';
    return { id, cell, url: cells[cell]?.ingest ?? '', accessKeyId, secretAccessKey };
  });
}

/** Replaces the file, as an operator would. */
export function changeCells(path: string, change: (file: CellsJson) => CellsJson): void {
  const file = JSON.parse(readFileSync(path, 'utf8')) as CellsJson;
  writeFileSync(`${path}.new`, JSON.stringify(change(file)));
  renameSync(`${path}.new`, path);
}

/** Returns the process ids of a cell that got ready so far, the newest one last. */
export function pidsOf(tessera: Pick<Tessera, 'log'>, cell: string): readonly number[] {
  return tessera
    .log()
    .split('\n')
    .filter((line) => line.startsWith('{') && line.endsWith('}'))
    .map((line) => JSON.parse(line))
    .filter((event) => event.msg === 'ready' && event.cell === cell)
    .map(({ pid }) => pid);
}
