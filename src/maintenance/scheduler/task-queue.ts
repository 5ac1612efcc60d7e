/**
 * The tiles that have a task, in the order in which they get their turn.
 *
 * The most urgent kind of task goes first, except that every eighth turn goes to the kind that has
 * waited longest. Within a kind, tables take turns. So neither a table with many tasks nor a steady
 * stream of urgent ones starves the others.
 */
import type { TableId, TileId } from '../../base/brand.ts';
import type { TileTask } from '../policy/tile-policy.ts';

type Kind = TileTask['kind'];

/** Task kinds, most urgent first. */
const URGENCY: readonly Kind[] = [
  'expire',
  'forget',
  'seal',
  'detach',
  'cut',
  'unite',
  'trim',
  'divide',
  'merge',
  'join',
  'compact',
  'retile',
];
/** One of this many turns disregards urgency. */
const FAIR_TURN_EVERY = 8;

interface KindQueue {
  readonly kind: Kind;
  /** The waiting tiles by table. The table that is next comes first. */
  readonly tables: Map<TableId, Set<TileId>>;
  /** The turn since which this kind has been waiting. */
  sinceTurn: number;
}

export class TaskQueue {
  readonly #queues = URGENCY.map((kind): KindQueue => ({ kind, tables: new Map(), sinceTurn: 0 }));
  readonly #entries = new Map<TileId, { readonly queue: KindQueue; readonly table: TableId }>();
  #turn = 0;

  get size(): number {
    return this.#entries.size;
  }

  /** A tile that is already waiting with this kind of task keeps its position. */
  add(tile: TileId, table: TableId, kind: Kind): void {
    const queue = this.#queues[URGENCY.indexOf(kind)]!;
    if (this.#entries.get(tile)?.queue === queue) return;
    this.delete(tile);
    if (queue.tables.size === 0) queue.sinceTurn = this.#turn;
    queue.tables.set(table, (queue.tables.get(table) ?? new Set<TileId>()).add(tile));
    this.#entries.set(tile, { queue, table });
  }

  delete(tile: TileId): void {
    const entry = this.#entries.get(tile);
    if (entry === undefined) return;
    this.#entries.delete(tile);
    const { tables } = entry.queue;
    const tiles = tables.get(entry.table)!;
    tiles.delete(tile);
    if (tiles.size === 0) tables.delete(entry.table);
  }

  /** Removes and returns the next tile among those whose kind of task may run. */
  take(mayRun: (kind: Kind) => boolean): TileId | undefined {
    const open = this.#queues.filter(({ kind, tables }) => tables.size > 0 && mayRun(kind));
    const isFair = (this.#turn + 1) % FAIR_TURN_EVERY === 0;
    const [queue] = isFair ? open.sort((a, b) => a.sinceTurn - b.sinceTurn) : open;
    if (queue === undefined) return undefined;
    queue.sinceTurn = ++this.#turn;
    const [table, tiles] = queue.tables.entries().next().value!;
    const tile = tiles.values().next().value!;
    queue.tables.delete(table);
    queue.tables.set(table, tiles);
    this.delete(tile);
    return tile;
  }
}
