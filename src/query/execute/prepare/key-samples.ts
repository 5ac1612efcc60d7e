/**
 * Estimates the distribution of the *key*, a dimension or the measure name, by which a large query
 * will be divided among workers. Each worker gets a *subplan* for one interval of the key's values,
 * and the intervals should have similar numbers of rows.
 *
 * The tile index, which lists a table's objects (Parquet files), may know only the least and the
 * greatest value in each. This file then counts the rows of each value in the largest such object,
 * and caches the quantiles. prepare-statement.ts calls it before it takes the snapshot.
 */
import { LRUCache } from 'lru-cache';
import { SUBPLANS_MAX } from '../../../base/limits/cluster.ts';
import { ALL_TIMES } from '../../../base/types.ts';
import { aggregateOf, decodableObject, NO_FILTER } from '../../../operators/api.ts';
import { decodeGroups, prunedTiles, type RemoteReaders } from '../../../scan/api.ts';
import {
  canHold,
  MEASURE_NAME_ID,
  RANGE_CHARS_MAX,
  type TileIndex,
  type TileObject,
} from '../../../tiles/api.ts';
import type { LogicalQuery, Resources } from '../../physical/choose/statistics.ts';
import type { ScannedTable } from '../../physical/scanned-table.ts';
import { chooseCut, keyIdOf } from '../../physical/subplans/choose-cut.ts';
import { needsSample } from '../../physical/subplans/key-intervals.ts';
import { dividedSelection } from '../../physical/subplans/promql-subplans.ts';

/** The number of cached samples. There is one for each table and key. */
const SAMPLES_MAX = 100;
/**
 * The size limit on the counts of one object. More distinct values would block the main thread for
 * too long, and compaction soon rewrites such an object anyway.
 */
const COUNTS_BYTES_MAX = 2 * 1024 * 1024;

export class KeySamples {
  readonly #read: RemoteReaders['readHere'];
  readonly #samples = new LRUCache<string, { objectKey: string; values: readonly string[] }>({
    max: SAMPLES_MAX,
  });

  constructor(read: RemoteReaders['readHere']) {
    this.#read = read;
  }

  /**
   * Resolves with quantiles of the key, or with an empty list if no sample is needed or available.
   * Returns undefined at once if the tile index shows that the query will have no subplans.
   */
  of(
    query: LogicalQuery,
    tables: readonly ScannedTable[],
    tiles: TileIndex,
    deps: Resources & { readonly signal?: (() => AbortSignal) | undefined },
  ): Promise<readonly string[]> | undefined {
    const { fastPaths, metrics = [] } = query;
    const isAllowed = fastPaths.allows('subplans') && fastPaths.allows('remote_aggregation');
    // A query for the last row of each series may not have loaded the table's manifests, so its
    // objects cannot be listed here.
    if (!isAllowed || tables.some((each) => each.needsLastRowsOnly)) return undefined;
    const scans = tables.map((scanned) => {
      const { table, request } = scanned;
      const all = prunedTiles(tiles, table, request).tiles.flatMap(({ objects }) => objects);
      return { scanned, objects: all.filter((object) => canHold(object, request)), hotRows: 0 };
    });
    const chosen =
      metrics.length > 0 ? dividedSelection(query, scans, deps) : chooseCut(query, scans, deps);
    if (chosen === undefined) return undefined;
    const { scanned, objects } = chosen.largest;
    const id = 'cut' in chosen ? keyIdOf(chosen.cut, scanned) : chosen.id;
    if (id === undefined) return Promise.resolve([]);
    const [object] = objects
      .filter((each) => needsSample(each, id))
      .sort((a, b) => b.rows - a.rows);
    const name = `${scanned.table.id} ${id}`;
    const known = this.#samples.get(name);
    /**
     * objects.some| // A cached sample is used for as long as the query reads the object that it
     * was taken from.
     */
    if (object === undefined || objects.some(({ key }) => key === known?.objectKey))
      return Promise.resolve(known?.values ?? []);
    const request = { due: new Map(), fragments: [countsOf(object, id, scanned, deps)] };
    return this.#read(request, deps.signal?.() ?? new AbortController().signal).then(
      (response) => {
        const values = response.kind === 'read' ? quantilesOf(response.results[0]!.blocks) : [];
        this.#samples.set(name, { objectKey: object.key, values });
        return values;
      },
      // A failure is ignored. The result is correct without a sample, and if the object is
      // unreadable, the query itself reports that.
      () => [],
    );
  }
}

/** Builds the operator for `SELECT key, count(*) … GROUP BY key` over one object. */
function countsOf(
  object: TileObject,
  id: number,
  { table }: ScannedTable,
  { magnetic }: Resources,
) {
  const column =
    id === MEASURE_NAME_ID
      ? ({ kind: 'measure_name' } as const)
      : ({ kind: 'dimension', dimensionId: id } as const);
  const keys = [{ kind: 'series', column }] as const;
  const kernel = { ...NO_FILTER, keys, aggregates: [{ kind: 'count-rows' }] } as const;
  const described = decodableObject(object.base ?? object, { table, columns: [], magnetic });
  const split = {
    kind: 'object',
    ...described,
    rows: ALL_TIMES,
    place: 0,
    usesSummary: true,
  } as const;
  const mode = { kind: 'partial', sentBytesMax: COUNTS_BYTES_MAX } as const;
  return aggregateOf(kernel, { scanId: 0, names: [], mode }, [split]);
}

/**
 * Returns SUBPLANS_MAX values in ascending order, each of which stands for an equal share of the
 * rows. A frequent value occurs several times.
 */
function quantilesOf(blocks: readonly Uint8Array[]): readonly string[] {
  const rows = new Map<string, number>();
  let all = 0;
  for (const {
    groups,
    keys: [key],
    states: [state],
  } of blocks.map(decodeGroups)) {
    for (let group = 0; group < groups && key?.kind === 'texts'; group++) {
      const value = key.texts[key.codes[group]!]?.slice(0, RANGE_CHARS_MAX);
      const count = Number(state!['counts']![group]);
      if (value === undefined) continue;
      rows.set(value, (rows.get(value) ?? 0) + count);
      all += count;
    }
  }
  const values: string[] = [];
  let passed = 0;
  for (const value of [...rows.keys()].sort()) {
    passed += rows.get(value)!;
    while (values.length < (passed / all) * SUBPLANS_MAX) values.push(value);
  }
  return values;
}
