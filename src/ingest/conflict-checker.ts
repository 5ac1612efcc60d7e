/**
 * Tells callers that want to know it what becomes of rows that meet others outside the generation
 * which takes them:
 *
 *     rows for a tile ──► its objects and frozen generations, as far as they were not asked yet
 *                             │ none left: the rows are written
 *                             └ EarlierRows ──► repeat a row or lose to it: done with
 *                                          └──► all others are routed again
 *
 * Rows that a client sends again, as it had no answer, are also compared with deleted ones. Those
 * that are equal to one stay deleted, and count as stored.
 *
 * Without a question these rows are stored, and drop out in silence when their tile is merged. The
 * tile may be sealed while rows are judged. They are then judged by its new objects as well, so no
 * row is missed.
 */
import type { GenerationId, TileId } from '../base/brand.ts';
import type { TableEntry } from '../catalog/api.ts';
import type { RowOfBatch, RowOutcome, SeriesDefinition } from '../memory/api.ts';
import type { Tile, TileObject } from '../tiles/api.ts';
import type { DecodedWrite } from './decoded-write.ts';
import { seriesDefinition } from './fill-batch.ts';
import type { MergedRows } from './merged-rows.ts';
import { versionRejection } from './reasons.ts';

export interface CheckedRow extends RowOfBatch {
  readonly series: SeriesDefinition;
}

/** What rows are judged by. */
export interface EarlierSources {
  readonly table: TableEntry;
  readonly tile: TileId;
  readonly objects: readonly TileObject[];
  /** Frozen generations. */
  readonly generations: readonly GenerationId[];
  /** The generation that takes the rows, which matters to those that repeat a row elsewhere. */
  readonly active: GenerationId;
}

/** Reads sealed rows and those that are being sealed, as ingest sees it. */
export interface EarlierRows {
  /** Resolves with the fates of the rows, in their order. */
  outcomesOf(rows: readonly CheckedRow[], sources: EarlierSources): Promise<readonly RowOutcome[]>;
}

interface OpenBatch {
  readonly batch: RowOfBatch['batch'];
  readonly sources: EarlierSources;
  /** Whether the sources have deleted rows. */
  readonly areDeleted: boolean;
}

/** What the caller wants to know, and how its request came. */
type Question = Pick<DecodedWrite, 'isTold' | 'isSentAgain'>;

export class ConflictChecker {
  readonly #earlier: EarlierRows;
  readonly #question: Question;
  readonly #asked = new Set<string | GenerationId>();

  constructor(earlier: EarlierRows, { isTold, isSentAgain }: Question) {
    this.#earlier = earlier;
    this.#question = { isTold, isSentAgain };
  }

  /**
   * Judges the rows in the batches, which have to be filled again afterwards. Returns undefined if
   * there is nothing left to judge them by.
   */
  judge(rows: MergedRows, table: TableEntry): Promise<void> | undefined {
    const { isTold, isSentAgain } = this.#question;
    const open = rows.batches.used.flatMap(({ tile, generation: active, batch }): OpenBatch[] => {
      const opened = (objects: Tile['objects'], frozen: Tile['frozen'], areDeleted: boolean) => {
        const left = objects.filter(({ key }) => !this.#asked.has(key));
        const generations = frozen.filter((id) => !this.#asked.has(id));
        if (left.length + generations.length === 0) return [];
        const sources = { table, tile: tile.id, objects: left, generations, active };
        return [{ batch, sources, areDeleted }];
      };
      const deleted = (isSentAgain && tile.deleted) || [];
      return [
        ...(isTold ? opened(tile.objects, tile.frozen, false) : []),
        // A row may have been deleted in several versions, and one that is equal is enough.
        ...deleted.flatMap(({ object }) => opened([object], [], true)),
      ];
    });
    if (open.length === 0) return undefined;
    return this.#ask(rows, open);
  }

  async #ask(rows: MergedRows, open: readonly OpenBatch[]): Promise<void> {
    for (const { batch, sources, areDeleted } of open) {
      const judged: CheckedRow[] = [];
      for (let row = 0; row < batch.rows; row++) {
        // Rows that amend others lose to none.
        if (batch.version.i64[row] === 0n) continue;
        const series = seriesDefinition(rows, batch.recordIndex[row]!, sources.table);
        judged.push({ batch, row, series });
      }
      const fates = await this.#earlier.outcomesOf(judged, sources);
      for (const [at, fate] of fates.entries()) {
        const record = batch.recordIndex[judged[at]!.row]!;
        if (fate === 'repeat') rows.noteRepeat(record);
        else if (fate !== undefined && !areDeleted) {
          rows.rejection[record] = versionRejection(fate);
        }
      }
      for (const { key } of sources.objects) this.#asked.add(key);
      for (const id of sources.generations) this.#asked.add(id);
    }
  }
}
