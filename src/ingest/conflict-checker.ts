/**
 * Checks incoming rows for conflicts with rows outside the active generation, for callers that
 * request exact per-record outcomes:
 *
 *     rows for a tile ──► its objects and frozen generations that have not been checked yet
 *                             │ none left: the rows are written
 *                             └ EarlierRows ──► duplicates a row or loses to it: finished
 *                                          └──► all others are routed again
 *
 * Rows of a retried request are also compared with deleted rows. A row that equals a deleted one
 * stays deleted and counts as stored if an earlier attempt preceded the deletion, and is rejected
 * if that is unknown (write-attempts.ts).
 *
 * An appended row also conflicts with a deleted one, whose slot UNDELETE may need again.
 *
 * While an INSERT into the table is unfinished, the rows of all callers are checked for its locks.
 *
 * Without this check, conflicting rows are stored and then dropped when their tile is compacted. If
 * the tile is sealed during the check, its new objects are checked too, so no conflict is missed.
 */
import { assertDefined } from '../base/assert.ts';
import type { GenerationId, TileId } from '../base/brand.ts';
import { LOAD_COLUMN_ID } from '../base/rows/hidden-columns.ts';
import type { TableEntry } from '../catalog/api.ts';
import type { MemoryStore, RowOfBatch, RowOutcome, WouldMerge } from '../memory/api.ts';
import { generationsOf, type Tile, type TileIndex, type TileObject } from '../tiles/api.ts';
import type { WriteSettings } from './batch/record-batch.ts';
import type { RoutedSeries } from './fill-batch.ts';
import { DELETED_MEANWHILE, versionRejection } from './reasons.ts';
import type { RecordStates } from './record-states.ts';
import type { AttemptOrder, WriteAttempts } from './write-attempts.ts';

export interface CheckedRow extends RowOfBatch {
  readonly series: RoutedSeries;
}

/** The existing data that rows are checked against. */
export interface EarlierSources {
  readonly table: TableEntry;
  readonly tile: TileId;
  readonly objects: readonly TileObject[];
  /** Frozen generations. */
  readonly generations: readonly GenerationId[];
  /**
   * The generation that receives the rows, which matters for rows that duplicate an earlier one.
   */
  readonly active: GenerationId;
}

/** Ingest's interface for reading rows that are sealed or being sealed. */
export interface EarlierRows {
  snapshot(): EarlierSnapshot;
}

/** The tiles at one moment. Their objects stay readable until the snapshot is released. */
export interface EarlierSnapshot {
  readonly tiles: Pick<TileIndex, 'tile'>;
  /** Resolves with the outcome of each row, in order. */
  outcomesOf(rows: readonly CheckedRow[], sources: EarlierSources): Promise<readonly RowOutcome[]>;
  release(): void;
}

/** Returns the series of the record with this index. */
type SeriesOf = (record: number) => RoutedSeries;

interface OpenBatch {
  readonly batch: RowOfBatch['batch'];
  readonly sources: EarlierSources;
  /** Present if the sources have deleted rows. */
  readonly order: AttemptOrder | undefined;
}

/** Whether the caller wants exact outcomes, and whether the request is a retry. */
type CheckMode = Pick<WriteSettings, 'isReported' | 'isSentAgain' | 'invocation'>;

export class ConflictChecker {
  readonly #earlier: EarlierRows;
  readonly #attempts: WriteAttempts;
  readonly #mode: CheckMode;
  readonly #checked = new Set<string | GenerationId>();

  constructor(
    earlier: EarlierRows,
    attempts: WriteAttempts,
    { isReported, isSentAgain, invocation }: CheckMode,
  ) {
    this.#attempts = attempts;
    this.#earlier = earlier;
    this.#mode = { isReported, isSentAgain, invocation };
  }

  /**
   * Checks the batched rows; the batches must be refilled afterwards. Returns undefined if there
   * are no unchecked sources.
   */
  check(rows: RecordStates, table: TableEntry, seriesOf: SeriesOf): Promise<void> | undefined {
    const earlier = this.#earlier.snapshot();
    let checking: Promise<void> | undefined;
    try {
      const open = this.#openBatches(rows, table, earlier);
      if (open.length > 0) checking = this.#check(rows, { open, earlier }, seriesOf);
      return checking?.finally(() => earlier.release());
    } finally {
      if (checking === undefined) earlier.release();
    }
  }

  /** Pairs each batch with the sources that it has not been checked against. */
  #openBatches(rows: RecordStates, table: TableEntry, { tiles }: EarlierSnapshot): OpenBatch[] {
    const { isReported, isSentAgain } = this.#mode;
    let orderOf: ReturnType<WriteAttempts['orderOf']> | undefined;
    return rows.batches.used.flatMap(({ tile: { id }, generation: active, batch }): OpenBatch[] => {
      const tile = assertDefined(tiles.tile(id), 'the tile that the rows were routed to');
      const opened = (objects: Tile['objects'], frozen: Tile['frozen'], order?: AttemptOrder) => {
        const left = objects.filter(({ key }) => !this.#checked.has(key));
        const generations = frozen.filter((each) => !this.#checked.has(each));
        if (left.length + generations.length === 0) return [];
        const sources = { table, tile: id, objects: left, generations, active };
        return [{ batch, sources, order }];
      };
      const appends = tile.deleted && batch.version.i64.subarray(0, batch.rows).some(isRowId);
      const deleted = ((isSentAgain || appends) && tile.deleted) || [];
      return [
        ...(isReported || batch.lockedLoads
          ? opened(isReported ? tile.objects : tile.objects.filter(hasLoads), tile.frozen)
          : []),
        // A row may have been deleted in several versions, and one that is equal is enough.
        ...deleted.flatMap((deletion) => {
          if (!isSentAgain) return opened([deletion.object], [], 'after');
          orderOf ??= this.#attempts.orderOf(this.#mode, table);
          const order = orderOf(deletion);
          return order === 'after' && !appends ? [] : opened([deletion.object], [], order);
        }),
      ];
    });
  }

  async #check(
    rows: RecordStates,
    { open, earlier }: { readonly open: readonly OpenBatch[]; readonly earlier: EarlierSnapshot },
    seriesOf: SeriesOf,
  ): Promise<void> {
    const doubtful: number[] = [];
    for (const { batch, sources, order } of open) {
      const candidates: CheckedRow[] = [];
      for (let row = 0; row < batch.rows; row++) {
        if (amends(batch, row) && (batch.lockedLoads === undefined || order !== undefined))
          continue;
        const series = seriesOf(batch.recordIndex[row]!);
        candidates.push({ batch, row, series });
      }
      const outcomes = await earlier.outcomesOf(candidates, sources);
      for (const [at, outcome] of outcomes.entries()) {
        const { row } = candidates[at]!;
        if (amends(batch, row) || (order === undefined && !this.#mode.isReported)) continue;
        const record = batch.recordIndex[row]!;
        const version = batch.version.i64[row]!;
        if (outcome === 'repeat' && order === 'unknown') doubtful.push(record);
        else if (outcome === 'repeat' && order !== 'after') rows.noteRepeat(record);
        else if (outcome !== undefined && (order === undefined || isRowId(version))) {
          const conflict = outcome === 'repeat' ? { version, existingVersion: 1n } : outcome;
          rows.rejection[record] = versionRejection(conflict);
        }
      }
      for (const { key } of sources.objects) this.#checked.add(key);
      for (const id of sources.generations) this.#checked.add(id);
    }
    for (const record of doubtful) {
      if (rows.isRepeat[record] === 0) rows.rejection[record] ??= DELETED_MEANWHILE;
    }
  }
}

/** Rows that amend existing rows have version 0, and never lose a conflict. */
function amends(batch: RowOfBatch['batch'], row: number): boolean {
  return batch.version.i64[row] === 0n;
}

function isRowId(version: bigint): boolean {
  return version < 0n;
}

function hasLoads({ columns }: TileObject): boolean {
  return columns.includes(LOAD_COLUMN_ID);
}

/**
 * Whether one of the records that would be merged with an amendment does not replace the row that
 * the tile has outside the active generation. The amendment belongs to that row then.
 */
export async function losesElsewhere(
  earlier: EarlierSnapshot,
  merges: WouldMerge['merges'],
  target: Pick<RowOfBatch, 'batch'> & {
    readonly seriesOf: SeriesOf;
    readonly table: TableEntry;
    readonly tile: Tile;
    readonly generation: GenerationId;
  },
): Promise<boolean> {
  const { seriesOf, table, tile, batch, generation: active } = target;
  const outcomes = await earlier.outcomesOf(
    merges.map(({ row }) => {
      return { batch, row, series: seriesOf(batch.recordIndex[row]!) };
    }),
    { table, tile: tile.id, objects: tile.objects, generations: tile.frozen, active },
  );
  return outcomes.some((outcome, at) =>
    typeof outcome === 'object'
      ? outcome.existingVersion >= merges[at]!.version
      : outcome !== undefined,
  );
}

/** Marks the batched rows that their tiles hold already, hot or sealed. */
export async function noteRepeats(
  rows: RecordStates,
  target: {
    readonly table: TableEntry;
    readonly seriesOf: SeriesOf;
    readonly memory: Pick<MemoryStore, 'outcomeIn'>;
    readonly earlier: EarlierRows | undefined;
  },
): Promise<void> {
  const { table, seriesOf, memory } = target;
  const note = ({ batch, row }: CheckedRow, outcome: RowOutcome): void => {
    if (outcome === 'repeat') rows.noteRepeat(batch.recordIndex[row]!);
  };
  // Hot rows are compared before anything is awaited, because a seal may move them.
  const checks = rows.batches.used.map(({ tile, generation: active, batch }) => {
    const checked = Array.from({ length: batch.rows }, (_, row): CheckedRow => {
      return { batch, row, series: seriesOf(batch.recordIndex[row]!) };
    });
    for (const generation of generationsOf(tile))
      for (const each of checked) note(each, memory.outcomeIn(generation, each));
    const sources = { table, tile: tile.id, objects: tile.objects, generations: [], active };
    return { checked, sources };
  });
  const earlier = target.earlier?.snapshot();
  try {
    for (const { checked, sources } of checks) {
      const outcomes = (await earlier?.outcomesOf(checked, sources)) ?? [];
      for (const [at, outcome] of outcomes.entries()) note(checked[at]!, outcome);
    }
  } finally {
    earlier?.release();
  }
}
