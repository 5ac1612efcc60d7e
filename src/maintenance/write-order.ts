/**
 * Carries out a seal order: the rows of the generations go into drafts that follow each other in
 * time, each with about as many rows.
 *
 *     generations ──────────────────────────────┐
 *     objects that have one of their rows ──────┴─► merged by version, a part of the time at once
 *     other objects ──► stay as they are
 *
 * Objects may share times but no row, so late rows and a history that comes host by host are
 * written without the rows that were sealed before. Rows of one generation alone are read in the
 * order in which they are written, and go from the shared memory to the file as they are. Others
 * are joined and sorted by the engine.
 */

import { assertDefined } from '../base/assert.ts';
import type { Nanos } from '../base/brand.ts';
import { SEAL_REJECTED_ROWS_MAX } from '../base/limits/write.ts';
import { ALL_TIMES } from '../base/types.ts';
import { type Engine, readRows, type VectorValue } from '../engine/api.ts';
import { nodeDisk } from '../host/node-disk.ts';
import {
  type Held,
  type MergedSources,
  mergedRelation,
  objectColumn,
  objectContents,
  objectOrder,
  objectsRelation,
  rejectedRelation,
  replacedRelation,
  summariseObject,
  writeChangedGroups,
  writeObject,
} from '../magnetic/api.ts';
import type { Slabs } from '../memory/api.ts';
import {
  extentsOf,
  openTile,
  rowsOf,
  type Source,
  TileDictionaries,
  TileScanSource,
} from '../scan/api.ts';
import {
  objectsFor,
  type SealedObject,
  type SealOrder,
  type SealResult,
  type WrittenFile,
} from './seal-protocol.ts';
import { decodingSink } from './sealed-image.ts';
import { inSeriesOrder } from './series-order.ts';

/** The sources of a merge: relations of hot rows, whose scans the engine knows, and objects. */
interface Sources {
  readonly order: SealOrder;
  readonly hot: readonly string[];
  readonly objects: readonly SealedObject[];
}

interface Span {
  readonly fromTime: Nanos;
  /** The end of the span, which does not belong to it. */
  readonly untilTime: Nanos;
}

/** The number of times that are looked at to find where the parts begin. */
const TIMES_SAMPLED = 1_000_000;
/**
 * Of two sources that are joined the smaller one has this share of an object's rows at most. A join
 * of half a million rows with as many others does not fit the memory that sealing has.
 */
const JOINED_SHARE_MAX = 0.125;
const MERGED = 'merged_rows';

export async function writeOrder(
  engine: Engine,
  slabs: Slabs,
  order: SealOrder,
): Promise<SealResult> {
  const dictionaries = new TileDictionaries();
  const scanIds: number[] = [];
  const hot = order.generations.map(({ relation, scan }) => {
    const tiles = sorted(slabs, order, scan.sources).map((tile, index) => {
      return openTile({ slabs, dictionaries }, tile, index);
    });
    const id = engine.addScan(new TileScanSource(scan, tiles));
    scanIds.push(id);
    return relation.replace(`tile_scan(${scan.scanId})`, `tile_scan(${id})`);
  });
  try {
    const objects = await rivals(engine, { order, hot, objects: order.objects });
    return await writeParts(engine, { order, hot, objects });
  } finally {
    await readRows(engine, `DROP TABLE IF EXISTS ${MERGED}`);
    for (const id of scanIds) engine.dropScan(id);
  }
}

function sorted(slabs: Slabs, { layout, sortFirst }: SealOrder, sources: readonly Source[]) {
  const parts = objectOrder(layout, sortFirst)
    .map(({ holds }) => holds)
    .filter((holds) => holds.kind === 'dimension' || holds.kind === 'measure-name');
  return sources.flatMap((source) =>
    source.kind === 'tile' ? { ...source, tile: inSeriesOrder(slabs, source.tile, parts) } : [],
  );
}

/**
 * Returns the objects that have a row with the key of a row of the generations, or all of them when
 * there are no generations. Keys are compared by a hash of 64 bits; two keys with the same hash
 * only cause a needless merge.
 */
async function rivals(
  engine: Engine,
  { order, hot, objects }: Sources,
): Promise<readonly SealedObject[]> {
  if (hot.length === 0 || objects.length === 0) return objects;
  const key = order.layout
    .map(({ holds }) => holds)
    .filter(({ kind }) => kind !== 'measure' && kind !== 'version');
  const hash = `hash(${key.map((holds) => objectColumn(holds).name).join(', ')}) AS key`;
  const stored = objects.map((object, at) => {
    const relation = assertDefined(
      objectsRelation({ objects: [object], columns: key }),
      'a relation',
    );
    return `SELECT ${at} AS object, ${hash} FROM (${relation})`;
  });
  const rows = hot.map((relation) => `SELECT ${hash} FROM (${relation})`);
  const found = await readRows(
    engine,
    `SELECT DISTINCT object FROM (${stored.join(' UNION ALL ')}) ` +
      `WHERE key IN (${rows.join(' UNION ALL ')})`,
  );
  const positions = new Set(found.map(([at]) => Number(at)));
  return objects.filter((_, at) => positions.has(at));
}

async function writeParts(engine: Engine, sources: Sources): Promise<SealResult> {
  const { order, hot, objects } = sources;
  const isMerge = hot.length + Math.min(objects.length, 1) > 1;
  const pieces = isMerge ? piecesOf(sources) : 1;
  const spans = await spansOf(engine, sources, pieces);
  const written: WrittenFile[] = [];
  const displaced: WrittenFile[] = [];
  const rejected: VectorValue[][] = [];
  for (let at = 0; at < spans.length; at += pieces) {
    const merges = spans.slice(at, at + pieces).map((span) => mergeOf(sources, span));
    const draft = assertDefined(order.drafts[at / pieces], 'a draft for each part');
    const changed = spans.length === 1 ? await changedGroups(engine, order, draft) : undefined;
    const layout = changed?.layout ?? order.layout;
    const contents = changed
      ? await objectContents(engine, { ...changed, path: draft })
      : await writeObject(engine, {
          layout,
          relation: await gathered(engine, merges.map(mergedRelation)),
          path: draft,
          sortFirst: order.sortFirst,
          isSorted: hot.length === 1 && objects.length === 0,
        });
    if (contents !== undefined) {
      const sink = decodingSink({ ...order, layout }, contents);
      const summary = await summariseObject(engine, { path: draft, contents, layout, sink });
      written.push({ ...contents, draft, summary, decoded: summary && sink?.decoded() });
    }
    if (!isMerge) continue;
    displaced.push(...(await writeDisplaced(engine, order, { merges, part: at / pieces })));
    for (const merge of merges) {
      const wanted = SEAL_REJECTED_ROWS_MAX - rejected.length;
      const losers = `SELECT * FROM (${rejectedRelation(merge)}) LIMIT ${wanted}`;
      if (wanted > 0) rejected.push(...(await readRows(engine, losers)));
    }
  }
  return { written, displaced, rejected, replaced: objects.map(({ key }) => key) };
}

/**
 * Writes the rows that loads replace in the time of one new object. Each generation has a draft of
 * its own, so that none has a key twice.
 */
async function writeDisplaced(
  engine: Engine,
  { displaced, generations, sortFirst }: SealOrder,
  { merges, part }: { readonly merges: readonly MergedSources[]; readonly part: number },
): Promise<readonly WrittenFile[]> {
  if (displaced === undefined) return [];
  const written: WrittenFile[] = [];
  // Objects come before all generations, as one source.
  const first = merges[0]!.sources.length - generations.length;
  for (const [at, drafts] of displaced.drafts.entries()) {
    const draft = drafts[part];
    if (draft === undefined || first + at === 0) continue;
    const pieces = merges.map((merge) => replacedRelation(merge, first + at));
    const relation = await gathered(engine, pieces);
    const plan = { layout: displaced.layout, relation, path: draft, sortFirst };
    const contents = await writeObject(engine, plan);
    if (contents !== undefined) written.push({ ...contents, draft, summary: undefined });
  }
  return written;
}

/**
 * Writes what a statement or a deletion list changes in the only object; undefined if all of it has
 * to be written.
 */
async function changedGroups(engine: Engine, order: SealOrder, draft: string) {
  const { objects, generations, layout, sortFirst } = order;
  const [object] = objects;
  if (object === undefined || objects.length + generations.length > 1) return undefined;
  const { path, base } = object;
  const listed =
    base && order.named === undefined ? ({ path, wanted: 'others' } as const) : undefined;
  const named = base ? listed : order.named;
  if (named === undefined || named.wanted === 'these') return undefined;
  const change = { path: (base ?? object).path, layout, named, sortFirst, draft };
  return await writeChangedGroups(engine, nodeDisk, change);
}

/**
 * Returns the number of joins for each object, so that the smaller side of a join has a bounded
 * number of rows.
 */
function piecesOf(sources: Sources): number {
  const { hotRows, storedRows } = sizesOf(sources);
  const smaller = storedRows === 0 ? hotRows : Math.min(hotRows, storedRows);
  const share = smaller / (hotRows + storedRows);
  return Math.ceil(share / JOINED_SHARE_MAX);
}

function sizesOf({ order, objects }: Sources): {
  readonly hotRows: number;
  readonly storedRows: number;
} {
  return {
    hotRows: rowsOf(order.generations.flatMap(({ scan }) => extentsOf(scan.sources))),
    storedRows: rowsOf(objects),
  };
}

/** Joins one piece after the other into a table, which the engine spills when it is too large. */
async function gathered(engine: Engine, pieces: readonly string[]): Promise<string> {
  if (pieces.length === 1) return pieces[0]!;
  for (const [at, piece] of pieces.entries()) {
    const begin = at === 0 ? `CREATE OR REPLACE TEMP TABLE ${MERGED} AS` : `INSERT INTO ${MERGED}`;
    await readRows(engine, `${begin} ${piece}`);
  }
  return `SELECT * FROM ${MERGED}`;
}

/**
 * Returns spans of time with about as many rows each: `pieces` for an object, or fewer when the
 * rows have few times.
 */
async function spansOf(engine: Engine, sources: Sources, pieces: number): Promise<readonly Span[]> {
  const { hotRows, storedRows } = sizesOf(sources);
  const rows = hotRows + storedRows;
  const parts = objectsFor(rows, sources.order.objectRowsMax) * pieces;
  if (parts === 1) return [ALL_TIMES];
  const shares = Array.from({ length: parts - 1 }, (_, at) => (at + 1) / parts);
  const times = relationsIn(sources, ALL_TIMES, [{ kind: 'time' }])
    .map((relation) => `SELECT time FROM (${relation})`)
    .join(' UNION ALL ');
  const percent = (100 * TIMES_SAMPLED) / rows;
  const sample = percent < 100 ? ` USING SAMPLE ${percent} PERCENT (bernoulli, 1)` : '';
  const [row] = await readRows(
    engine,
    `SELECT quantile_disc(time, [${shares.join(', ')}]) FROM (${times})${sample}`,
  );
  const found = assertDefined(row, 'a row of quantiles')[0] as readonly Nanos[] | null;
  const bounds = [...new Set(found ?? [])].sort((a, b) => (a < b ? -1 : 1));
  return [ALL_TIMES.fromTime, ...bounds].map((fromTime, at) => ({
    fromTime,
    untilTime: bounds[at] ?? ALL_TIMES.untilTime,
  }));
}

function mergeOf(sources: Sources, span: Span): MergedSources {
  const held = sources.order.layout.map(({ holds }) => holds);
  const namesOf = (kind: Held['kind']): readonly string[] =>
    held.filter((one) => one.kind === kind).map((one) => objectColumn(one).name);
  return {
    sources: relationsIn(sources, span, held),
    dimensions: namesOf('dimension'),
    measures: namesOf('measure'),
  };
}

/**
 * Returns relations of the rows of each source within the span, in the order in which the sources
 * came.
 */
function relationsIn(
  { order: { named }, hot, objects }: Sources,
  span: Span,
  columns: readonly Held[],
): readonly string[] {
  const stored = objectsRelation({ objects, columns, where: span, ...(named && { named }) });
  const conditions = [
    ...(span.fromTime === ALL_TIMES.fromTime ? [] : [`time >= CAST('${span.fromTime}' AS BIGINT)`]),
    ...(span.untilTime === ALL_TIMES.untilTime
      ? []
      : [`time < CAST('${span.untilTime}' AS BIGINT)`]),
  ];
  const rows = hot.map((relation) =>
    conditions.length === 0
      ? relation
      : `SELECT * FROM (${relation}) WHERE ${conditions.join(' AND ')}`,
  );
  return stored === undefined ? rows : [stored, ...rows];
}
