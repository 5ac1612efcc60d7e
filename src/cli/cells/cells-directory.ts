/**
 * The data directory of a multi-cell server:
 *
 *   <data>/cells.json         maps accounts to cells; the accounts may be edited at any time
 *   <data>/credentials.json   the access keys of all accounts
 *   <data>/cells/<cell>/      one data directory per cell
 *
 * The first start creates an account with an access key for each cell. Later starts keep the files'
 * contents and update only the addresses.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { assertDefined } from '../../base/assert.ts';
import { type CellsJson, InvalidCells, parseCells } from '../../cells/api.ts';
import { type AccessKey, credentialsFileOf, keysForAccounts } from '../../host/credentials.ts';
import { replaceFile } from '../../host/files/replace-file.ts';
import { urlOf } from '../../server/network/endpoints.ts';
import type { CellAddress } from './cell-addresses.ts';

export interface CellsDirectory {
  readonly cellsFile: string;
  readonly credentialsFile: string;
  readonly accounts: readonly CellAccount[];
}

export interface CellAccount {
  readonly id: string;
  readonly cell: string;
  readonly key: AccessKey;
}

/**
 * How long clients cache their cell's address. It is short, so that account moves show up quickly.
 */
const CACHE_PERIOD_MINUTES = 1;
const ACCOUNT_DIGITS = 12;
/** The file is world-readable, because it contains no secrets. */
const READABLE = 0o644;

/** The account that a cell has from the start: 000000000001 for the first. */
export function firstAccountOf(at: number): string {
  return String(at + 1).padStart(ACCOUNT_DIGITS, '0');
}

/** Throws InvalidCells or InvalidCredentials. */
export function openCellsDirectory(
  directory: string,
  cellAddresses: readonly CellAddress[],
  scheme: 'http' | 'https',
): CellsDirectory {
  const cellsFile = join(directory, 'cells.json');
  try {
    const map = writeCells(cellsFile, cellAddresses, scheme);
    const credentialsFile = credentialsFileOf(directory);
    const ids = [...map.accounts.keys()];
    const keys = keysForAccounts(credentialsFile, ids);
    const accounts = [...map.accounts].map(([id, cell]) => ({
      id,
      cell,
      key: assertDefined(
        keys.find(({ accountId }) => accountId === id),
        `a key of account ${id}`,
      ),
    }));
    return { cellsFile, credentialsFile, accounts };
  } catch (error) {
    if (!(error instanceof InvalidCells)) throw error;
    throw new InvalidCells(`${cellsFile}: ${error.message}`);
  }
}

function writeCells(
  path: string,
  cellAddresses: readonly CellAddress[],
  scheme: 'http' | 'https',
): ReturnType<typeof parseCells> {
  const earlier = existsSync(path) ? parseCells(readFileSync(path, 'utf8')) : undefined;
  const addresses = cellAddresses.map(({ name, host, port }) => {
    const url = urlOf(scheme, host, port);
    return [name, { ingest: url, query: url }] as const;
  });
  const accounts = cellAddresses.map(({ name }, at) => [firstAccountOf(at), name] as const);
  const file: CellsJson = {
    cells: Object.fromEntries(addresses),
    accounts: Object.fromEntries([...accounts, ...(earlier?.accounts ?? [])]),
    defaultCell: earlier?.defaultCell ?? cellAddresses[0]?.name ?? '',
    cachePeriodMinutes: earlier?.cachePeriodMinutes ?? CACHE_PERIOD_MINUTES,
  };
  const text = `${JSON.stringify(file, null, 2)}\n`;
  const map = parseCells(text);
  replaceFile(path, text, READABLE);
  return map;
}
