/**
 * Maps the series ids in WAL entries to the ids of this process, for one generation.
 *
 * Series ids in the WAL are those of the process that wrote it. Each definition in the WAL binds
 * such an id to a local series, and a new owner of the WAL defines every series again. Entries that
 * this process wrote itself, before another owner took over, contain its own ids.
 */
import { DEFINITION_INTS, type Entry, MalformedEntry } from '../log/batch-format.ts';
import type { HotTile } from '../tile/hot-tile.ts';

export class SeriesBinding {
  readonly #tile: HotTile;
  /** The local id + 1, indexed by WAL id; 0 if the series is not defined yet. */
  #ids = new Int32Array(256);

  constructor(tile: HotTile) {
    this.#tile = tile;
  }

  /** A binding for entries that this process has appended. */
  static ofOwn(tile: HotTile): SeriesBinding {
    const binding = new SeriesBinding(tile);
    const { isLogged, count } = tile.series;
    for (let id = 0; id < count; id++) if (isLogged[id] !== 0) binding.#set(id, id);
    return binding;
  }

  /**
   * Reads the entry's definitions, and returns this process's series id for each of its rows; -1
   * for rows of a series whose definition was lost or truncated.
   */
  bind(entry: Entry, { mayLack }: { readonly mayLack: boolean }): Int32Array {
    this.#define(entry);
    const series = new Int32Array(entry.counts.rows);
    for (let row = 0; row < series.length; row++) {
      const id = (this.#ids[entry.series[row]!] ?? 0) - 1;
      if (id < 0 && !mayLack)
        throw new MalformedEntry(`series ${entry.series[row]} has no definition`);
      series[row] = id;
    }
    return series;
  }

  #define(entry: Entry): void {
    const { dictionary, series } = this.#tile;
    let dimension = 0;
    for (let i = 0; i < entry.counts.definitions; i++) {
      const at = i * DEFINITION_INTS;
      const dimensionIds: number[] = [];
      const dimensionCodes: number[] = [];
      const end = dimension + entry.definitions[at + 4]!;
      for (; dimension < end; dimension++) {
        dimensionIds.push(entry.dimensions[dimension * 2]!);
        dimensionCodes.push(
          dictionary.internListed(entry.texts, entry.dimensions[dimension * 2 + 1]!),
        );
      }
      const measureCode = dictionary.internListed(entry.texts, entry.definitions[at + 3]!);
      const space = {
        high: entry.definitions[at + 1]! >>> 0,
        low: entry.definitions[at + 2]! >>> 0,
      };
      const id = series.resolveCoded({ measureCode, dimensionIds, dimensionCodes }, space);
      this.#set(entry.definitions[at]!, id);
    }
  }

  #set(logId: number, id: number): void {
    if (logId >= this.#ids.length) {
      let length = this.#ids.length;
      while (length <= logId) length *= 2;
      const ids = new Int32Array(length);
      ids.set(this.#ids);
      this.#ids = ids;
    }
    this.#ids[logId] = id + 1;
  }
}
