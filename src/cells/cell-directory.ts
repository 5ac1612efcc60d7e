/**
 * Maps an account to the cell that serves it, and to that cell's addresses.
 *
 * A single server is one cell that serves every account. Its address is the configured one, or else
 * the one that the client used. Multiple cells share a file (cells-file.ts) that assigns accounts
 * to cells and may change at run time.
 */
import { assertDefined } from '../base/assert.ts';

export interface Cell {
  readonly name: string;
  /** `http[s]://host[:port]`. If absent, discovery returns the address that the client used. */
  readonly addresses?: CellAddresses;
}

/** The addresses of the two APIs. Every server serves both APIs at either address. */
export interface CellAddresses {
  readonly ingest: URL;
  readonly query: URL;
}

/** The contents of the file. */
export interface CellMap {
  readonly cells: ReadonlyMap<string, Cell>;
  /** Names of cells by account id. */
  readonly accounts: ReadonlyMap<string, string>;
  /** The name of the cell that serves accounts which are not listed. */
  readonly defaultCell: string;
  readonly cachePeriodMinutes: number;
}

export interface CellDirectory {
  cellOf(accountId: string): Cell;
  /** Whether this process serves the account. */
  isHere(accountId: string): boolean;
  /** How long a client may cache the address. */
  readonly cachePeriodMinutes: number;
}

/** The value is Timestream's own. The address of a single server does not change while it runs. */
const CACHE_PERIOD_OF_ONE_CELL_MINUTES = 1440;

export function singleCell(publicUrl?: URL): CellDirectory {
  const cell: Cell = {
    name: 'cell1',
    ...(publicUrl && { addresses: { ingest: publicUrl, query: publicUrl } }),
  };
  return {
    cellOf: () => cell,
    isHere: () => true,
    cachePeriodMinutes: CACHE_PERIOD_OF_ONE_CELL_MINUTES,
  };
}

/** A directory backed by the latest valid version of the cells file. */
export class MappedCells implements CellDirectory {
  #map: CellMap;
  /** The name of the local cell; undefined if this process only serves discovery. */
  readonly #localCell: string | undefined;

  constructor(map: CellMap, localCell: string | undefined) {
    this.#map = map;
    this.#localCell = localCell;
  }

  replace(map: CellMap): void {
    this.#map = map;
  }

  cellOf(accountId: string): Cell {
    const { cells } = this.#map;
    return assertDefined(cells.get(this.#nameOf(accountId)), `the cell of account ${accountId}`);
  }

  isHere(accountId: string): boolean {
    return this.#nameOf(accountId) === this.#localCell;
  }

  get cachePeriodMinutes(): number {
    return this.#map.cachePeriodMinutes;
  }

  #nameOf(accountId: string): string {
    return this.#map.accounts.get(accountId) ?? this.#map.defaultCell;
  }
}
