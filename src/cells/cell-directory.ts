/**
 * Maps an account to the cell that serves it, and to that cell's addresses.
 *
 * A single server is one cell that serves every account. Its address is the configured one, or else
 * the one that the client used. Multiple cells share a file (cells-file.ts) that assigns accounts
 * to cells and may change at run time. A move that this cell has recorded takes precedence.
 */
import { assertDefined } from '../base/assert.ts';
import {
  type Catalog,
  isHolding,
  isOpenPhase,
  lastSwitchOf,
  type Placement,
} from '../catalog/api.ts';
import type { AccountClaim } from './cell-api.ts';
import { hasEntries } from './move/decide-placement.ts';
import { OpenWrites } from './move/open-writes.ts';
import { OtherCells, outdatedText, outdates, strandedText } from './other-cells.ts';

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

/** The value is Timestream's own. The address of a single server does not change while it runs. */
const CACHE_PERIOD_OF_ONE_CELL_MINUTES = 1440;

export function singleCell(publicUrl?: URL): CellDirectory {
  const cell: Cell = {
    name: 'cell1',
    ...(publicUrl && { addresses: { ingest: publicUrl, query: publicUrl } }),
  };
  const map = { cells: new Map([[cell.name, cell]]), accounts: new Map(), defaultCell: cell.name };
  return new CellDirectory(
    { ...map, cachePeriodMinutes: CACHE_PERIOD_OF_ONE_CELL_MINUTES },
    cell.name,
  );
}

export class CellDirectory {
  /** Undefined if this process only directs clients to their cells. */
  readonly localCell: string | undefined;
  readonly openWrites = new OpenWrites();
  readonly others = new OtherCells();
  #map: CellMap;
  #catalog: Catalog | undefined;

  constructor(map: CellMap, localCell: string | undefined) {
    this.#map = map;
    this.localCell = localCell;
  }

  replace(map: CellMap): void {
    this.#map = map;
  }

  /** Call it before any account is served. */
  follow(catalog: Catalog): void {
    this.#catalog = catalog;
  }

  get all(): CellMap['cells'] {
    return this.#map.cells;
  }

  /** How long a client may cache the address. */
  get cachePeriodMinutes(): number {
    return this.#map.cachePeriodMinutes;
  }

  placementOf(accountId: string): Placement | undefined {
    const catalog = this.#catalog;
    if (catalog === undefined || catalog.state.placements.size === 0) return undefined;
    return catalog.state.placements.get(catalog.forAccount(accountId).state.account);
  }

  cellOf(accountId: string): Cell {
    const { cells } = this.#map;
    const { phase, cell } = this.placementOf(accountId) ?? {};
    const recorded = phase && isHolding(phase) ? this.localCell : cell;
    return assertDefined(
      cells.get(recorded ?? '') ?? cells.get(this.#assigned(accountId)),
      `the cell of account ${accountId}`,
    );
  }

  /** Whether this process serves the account. */
  isHere(accountId: string): boolean {
    const placement = this.placementOf(accountId);
    return placement ? isOpenPhase(placement.phase) : this.#assigned(accountId) === this.localCell;
  }

  /** Whether it also begins new requests of the account, which it does not during a pause. */
  admits(accountId: string): boolean {
    if (!this.isHere(accountId) || this.objectionTo(accountId) !== undefined) return false;
    return this.placementOf(accountId)?.phase !== 'paused';
  }

  /** Returns why the account is not served, although it seems to belong here (other-cells.ts). */
  objectionTo(accountId: string): string | undefined {
    const witness = this.outdatedBy(accountId);
    if (witness !== undefined) return outdatedText(accountId, witness, this.localCell!);
    const holder = this.strandedIn(accountId);
    return holder && strandedText(accountId, holder, this.localCell!);
  }

  /** All accounts to which there is an objection, each with its text. */
  get objections(): readonly (readonly [accountId: string, text: string])[] {
    return [...this.others.accountIds].flatMap((accountId) => {
      const text = this.objectionTo(accountId);
      return text === undefined ? [] : [[accountId, text] as const];
    });
  }

  /** Returns a cell that knows of a later switch of an account that this one would serve. */
  outdatedBy(accountId: string): string | undefined {
    return this.others.find(
      accountId,
      ({ placement }) => outdates(placement, this.placementOf(accountId)) && this.isHere(accountId),
    );
  }

  /** Returns the cell that has the tables of an account that is assigned here, and empty here. */
  strandedIn(accountId: string): string | undefined {
    const catalog = this.#catalog;
    const holder = this.others.find(accountId, ({ hasTables }) => hasTables);
    if (!(catalog && holder) || this.placementOf(accountId) || !this.isHere(accountId))
      return undefined;
    const { account } = catalog.forAccount(accountId).state;
    return hasEntries(catalog.state, account) ? undefined : holder;
  }

  /** Returns a cell that may still have a copy of an account that has been moved here. */
  oldCopyIn(accountId: string): string | undefined {
    if (lastSwitchOf(this.placementOf(accountId)) === 0 || !this.isHere(accountId))
      return undefined;
    const isCopy = ({ hasTables, placement }: AccountClaim) =>
      placement ? placement.phase === 'left' || isHolding(placement.phase) : hasTables;
    const isSilent = (name: string) => name !== this.localCell && !this.others.hasAnswered(name);
    return this.others.find(accountId, isCopy) ?? [...this.all.keys()].find(isSilent);
  }

  #assigned(accountId: string): string {
    return this.#map.accounts.get(accountId) ?? this.#map.defaultCell;
  }
}
