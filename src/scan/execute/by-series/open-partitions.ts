/**
 * Loads the input of a `by-series` operator (window functions and ASOF joins), before by-series.ts
 * runs it.
 *
 * Each scan is opened as tiles, and its series are grouped into *partitions*: those that are equal
 * in the PARTITION BY or join keys. The leftmost scan determines which partitions exist, and each
 * of them is matched with the partition of the same key in the other scans. Objects that are not
 * cached are decoded, and stay in memory until drop() is called.
 */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import {
  type BySeries,
  distantObjects,
  type Partition,
  partitionsIn,
  type Scan,
  type Split,
} from '../../../operators/api.ts';
import { JointDictionary } from '../../kernel/ordered/joint-dictionary.ts';
import { columnOfScan } from '../../kernel/ordered/partition-reader.ts';
import { Partitions } from '../../kernel/ordered/partitions.ts';
import type { OpenTile } from '../../kernel/rows/open-tile.ts';
import type { ReadingThread } from '../../read/read-context.ts';
import { type RunContext, readingOf } from '../meters.ts';
import { scanBySeries } from '../series-scan.ts';
import { NearestRows } from './nearest-rows.ts';

interface MatchedScan {
  readonly partitions: Partitions;
  /** For each partition of the leftmost scan, the number of this scan's matching partition. */
  readonly numbers: Int32Array;
}

export interface OpenPartitions {
  readonly operator: BySeries;
  readonly scans: ReadonlyMap<Partition<Scan>, MatchedScan>;
  /** Gives the strings of all tiles one range of codes. */
  readonly dictionary: JointDictionary;
  /** The rows of each partition, in all scans together and before their filters. */
  readonly sizes: readonly number[];
  rowsRead: number;
  /** Frees the decoded objects. */
  drop(): void;
}

/** Resolves with undefined if the decoded objects, or one partition, would be too large. */
export async function openPartitions(
  operator: BySeries,
  thread: ReadingThread,
  context: RunContext,
): Promise<OpenPartitions | undefined> {
  const opener = new Opener(operator, thread, context);
  let open: OpenPartitions | undefined;
  try {
    open = await opener.open();
    return open;
  } finally {
    if (open === undefined) opener.drop();
  }
}

class Opener {
  readonly #operator: BySeries;
  readonly #thread: ReadingThread;
  readonly #context: RunContext;
  readonly #drops: (() => void)[] = [];
  #decodedBytes = 0;

  constructor(operator: BySeries, thread: ReadingThread, context: RunContext) {
    this.#operator = operator;
    this.#thread = thread;
    this.#context = context;
  }

  readonly drop = (): void => {
    for (const drop of this.#drops.splice(0)) drop();
  };

  async open(): Promise<OpenPartitions | undefined> {
    const operator = this.#operator;
    const scans = new Map<Partition<Scan>, MatchedScan>();
    let left: Partitions | undefined;
    for (const leaf of partitionsIn(operator.input)) {
      const partitions = await this.#partitionsOf(leaf, left);
      if (partitions === undefined) return undefined;
      const numbers = left
        ? partitions.matching(left)
        : new Int32Array(partitions.count).map((_, at) => at);
      scans.set(leaf, { partitions, numbers });
      left ??= partitions;
      // Opening has counted all rows. batches.ts counts those that pass the filter instead.
      const meter = readingOf(leaf.input, this.#context);
      if (meter) meter.rows = 0;
    }
    const all = [...scans.values()];
    const sizes = Array.from({ length: left!.count }, (_, at) =>
      sumOf(all, ({ partitions, numbers }) => partitions.rowsOf(numbers[at]!)),
    );
    if (sizes.some((rows) => rows > operator.partitionRowsMax)) return undefined;
    const dictionary = new JointDictionary(all.flatMap(({ partitions }) => partitions.tiles));
    return { operator, scans, dictionary, sizes, rowsRead: 0, drop: this.drop };
  }

  /**
   * Loads one scan. The right side of an ASOF join may have *distant* objects, which lie entirely
   * before or after all left rows. They are decoded nearest first, and only for as long as one may
   * have a match (nearest-rows.ts).
   */
  async #partitionsOf(leaf: Partition<Scan>, left: Partitions | undefined) {
    const { input: scan, keys } = leaf;
    const columns = keys.map((id) => columnOfScan(leaf, id)!);
    const divided = (tiles: readonly OpenTile[]) => new Partitions(tiles, columns, scan.filter);
    const distant = distantObjects(this.#operator, scan);
    const deferred = new Set<Split>(distant?.objects);
    const near = scan.splits.filter((split) => !deferred.has(split));
    const tiles = await this.#tilesOf(scan, near);
    if (tiles === undefined || !(distant && left)) return tiles && divided(tiles);
    const nearest = new NearestRows(left, scan.filter, distant);
    nearest.add(divided(tiles));
    for (const object of distant.objects) {
      if (!nearest.mayBeIn(object)) break;
      const own = await this.#tilesOf(scan, [object]);
      if (own === undefined) return undefined;
      nearest.add(divided(own));
      tiles.push(...own);
    }
    return divided(tiles);
  }

  /** Opens these inputs of the scan. Resolves with undefined if too much has been decoded. */
  async #tilesOf(scan: Scan, splits: readonly Split[]): Promise<OpenTile[] | undefined> {
    const all: OpenTile[] = [];
    const fits = () => this.#decodedBytes <= this.#operator.decodedBytesMax;
    await scanBySeries(
      { ...scan, splits },
      this.#thread,
      this.#context,
      async ({ tiles, drop }) => {
        for (const tile of tiles) all.push(tile);
        if (drop === undefined) return true;
        this.#drops.push(drop);
        this.#decodedBytes += sumOf(tiles, ({ reader }) => reader.descriptor.statistics.bytes);
        await this.#context.turn();
        return fits();
      },
    );
    return fits() ? all : undefined;
  }
}
