/**
 * Executes a seal job: writes the rows to staging files of similar size that cover consecutive time
 * ranges.
 *
 *     generations ──────────────────────────────┐
 *     objects that share a row key with them ───┴─► merged by version, one time range at a time
 *     other objects ──► unchanged
 *
 * Objects may overlap in time but never share a row key, so late rows and host-by-host backfills
 * are written without rewriting earlier objects. A single generation is read in output order and
 * streamed from shared memory to the file. Multiple sources are joined and sorted by the engine.
 */

import { assertDefined } from '../base/assert.ts';
import type { Nanos } from '../base/brand.ts';
import { SEAL_REJECTED_ROWS_MAX } from '../base/limits/write.ts';
import { ALL_TIMES } from '../base/types.ts';
import { type Engine, readRows, rowsTableOf, type VectorValue } from '../engine/api.ts';
import { nodeDisk } from '../host/node-disk.ts';
import {
  type ColumnContent,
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
  type FragmentSource,
  openTile,
  rowsOf,
  scanRelation,
  TileDictionaries,
  TileScanSource,
} from '../scan/api.ts';
import {
  objectsFor,
  type SealedObject,
  type SealJob,
  type SealResult,
  type WrittenFile,
} from './seal-protocol.ts';
import { decodingSink } from './sealed-image.ts';
import { inSeriesOrder } from './series-order.ts';

/** The inputs of a merge: relations of hot rows, whose scans are registered, and objects. */
interface Sources {
  readonly job: SealJob;
  readonly hot: readonly string[];
  readonly objects: readonly SealedObject[];
}

interface Span {
  readonly fromTime: Nanos;
  /** The exclusive end of the span. */
  readonly untilTime: Nanos;
}

/** Number of timestamps sampled to choose the boundaries between output files. */
const TIMES_SAMPLED = 1_000_000;
/**
 * Maximum size of a join's smaller side, as a fraction of an object's rows. Joining half a million
 * rows with as many others exceeds the sealing thread's memory.
 */
const JOINED_SHARE_MAX = 0.125;
const MERGED = 'merged_rows';

export async function writeSealJob(
  engine: Engine,
  slabs: Slabs,
  job: SealJob,
): Promise<SealResult> {
  const dictionaries = new TileDictionaries();
  const scanIds: number[] = [];
  const hot = job.generations.map((scan) => {
    const tiles = sorted(slabs, job, scan.sources).map((tile, index) => {
      return openTile({ slabs, dictionaries }, tile, index);
    });
    const id = engine.addScan(new TileScanSource(scan, tiles));
    scanIds.push(id);
    return scanRelation(scan, rowsTableOf(id));
  });
  try {
    const objects = await objectsWithDuplicates(engine, { job, hot, objects: job.objects });
    return await writeObjects(engine, { job, hot, objects });
  } finally {
    await readRows(engine, `DROP TABLE IF EXISTS ${MERGED}`);
    for (const id of scanIds) engine.dropScan(id);
  }
}

function sorted(slabs: Slabs, { layout, sortFirst }: SealJob, sources: readonly FragmentSource[]) {
  const keys = objectOrder(layout, sortFirst)
    .map(({ holds }) => holds)
    .filter((holds) => holds.kind === 'dimension' || holds.kind === 'measure-name');
  return sources.flatMap((source) =>
    source.kind === 'tile' ? { ...source, tile: inSeriesOrder(slabs, source.tile, keys) } : [],
  );
}

/**
 * Returns the objects that have a row with the key of a row of the generations, or all of them when
 * there are no generations. Keys are compared by a hash of 64 bits; two keys with the same hash
 * only cause a needless merge.
 */
async function objectsWithDuplicates(
  engine: Engine,
  { job, hot, objects }: Sources,
): Promise<readonly SealedObject[]> {
  if (hot.length === 0 || objects.length === 0) return objects;
  const key = job.layout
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

async function writeObjects(engine: Engine, sources: Sources): Promise<SealResult> {
  const { job, hot, objects } = sources;
  const isMerge = hot.length + Math.min(objects.length, 1) > 1;
  const pieces = isMerge ? piecesOf(sources) : 1;
  const spans = await spansOf(engine, sources, pieces);
  const written: WrittenFile[] = [];
  const displaced: WrittenFile[] = [];
  const rejected: VectorValue[][] = [];
  for (let at = 0; at < spans.length; at += pieces) {
    const merges = spans.slice(at, at + pieces).map((span) => mergeOf(sources, span));
    const stagingPath = assertDefined(
      job.staging[at / pieces],
      'a staging path for each output file',
    );
    const changed = spans.length === 1 ? await changedGroups(engine, job, stagingPath) : undefined;
    const layout = changed?.layout ?? job.layout;
    const contents = changed
      ? await objectContents(engine, { ...changed, path: stagingPath })
      : await writeObject(engine, {
          layout,
          relation: await materialize(engine, merges.map(mergedRelation)),
          path: stagingPath,
          sortFirst: job.sortFirst,
          isSorted: hot.length === 1 && objects.length === 0,
        });
    if (contents !== undefined) {
      const sink = decodingSink({ ...job, layout }, contents);
      const summary = await summariseObject(engine, { path: stagingPath, contents, layout, sink });
      written.push({
        ...contents,
        staged: stagingPath,
        summary,
        decoded: summary && sink?.decoded(),
      });
    }
    if (!isMerge) continue;
    displaced.push(...(await writeDisplaced(engine, job, { merges, ordinal: at / pieces })));
    for (const merge of merges) {
      const remaining = SEAL_REJECTED_ROWS_MAX - rejected.length;
      const losers = `SELECT * FROM (${rejectedRelation(merge)}) LIMIT ${remaining}`;
      if (remaining > 0) rejected.push(...(await readRows(engine, losers)));
    }
  }
  return { written, displaced, rejected, replaced: objects.map(({ key }) => key) };
}

/**
 * Writes the rows that loads overwrite within one new object's time range. Each generation gets its
 * own file, so that no file has duplicate keys.
 */
async function writeDisplaced(
  engine: Engine,
  { displaced, generations, sortFirst }: SealJob,
  { merges, ordinal }: { readonly merges: readonly MergedSources[]; readonly ordinal: number },
): Promise<readonly WrittenFile[]> {
  if (displaced === undefined) return [];
  const written: WrittenFile[] = [];
  // Objects come before all generations, as one source.
  const first = merges[0]!.sources.length - generations.length;
  for (const [at, staging] of displaced.staging.entries()) {
    const stagingPath = staging[ordinal];
    if (stagingPath === undefined || first + at === 0) continue;
    const pieces = merges.map((merge) => replacedRelation(merge, first + at));
    const relation = await materialize(engine, pieces);
    const plan = { layout: displaced.layout, relation, path: stagingPath, sortFirst };
    const contents = await writeObject(engine, plan);
    if (contents !== undefined)
      written.push({ ...contents, staged: stagingPath, summary: undefined });
  }
  return written;
}

/**
 * Rewrites only the row groups of the single input object that a statement or deletion list
 * changes. Returns undefined if the whole object must be rewritten.
 */
async function changedGroups(engine: Engine, job: SealJob, stagingPath: string) {
  const { objects, generations, layout, sortFirst } = job;
  const [object] = objects;
  if (object === undefined || objects.length + generations.length > 1) return undefined;
  const { path, base } = object;
  const listed =
    base && job.named === undefined ? ({ path, wanted: 'others' } as const) : undefined;
  const named = base ? listed : job.named;
  if (named === undefined || named.wanted === 'these') return undefined;
  const change = { path: (base ?? object).path, layout, named, sortFirst, staged: stagingPath };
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

function sizesOf({ job, objects }: Sources): {
  readonly hotRows: number;
  readonly storedRows: number;
} {
  return {
    hotRows: rowsOf(job.generations.flatMap((scan) => extentsOf(scan.sources))),
    storedRows: rowsOf(objects),
  };
}

/** Materializes the pieces one at a time into a table, which the engine spills if necessary. */
async function materialize(engine: Engine, pieces: readonly string[]): Promise<string> {
  if (pieces.length === 1) return pieces[0]!;
  for (const [at, piece] of pieces.entries()) {
    const begin = at === 0 ? `CREATE OR REPLACE TEMP TABLE ${MERGED} AS` : `INSERT INTO ${MERGED}`;
    await readRows(engine, `${begin} ${piece}`);
  }
  return `SELECT * FROM ${MERGED}`;
}

/**
 * Returns time spans with similar row counts: `pieces` per object, or fewer if there are few
 * distinct timestamps.
 */
async function spansOf(engine: Engine, sources: Sources, pieces: number): Promise<readonly Span[]> {
  const { hotRows, storedRows } = sizesOf(sources);
  const rows = hotRows + storedRows;
  const count = objectsFor(rows, sources.job.objectRowsMax) * pieces;
  if (count === 1) return [ALL_TIMES];
  const shares = Array.from({ length: count - 1 }, (_, at) => (at + 1) / count);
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
  const held = sources.job.layout.map(({ holds }) => holds);
  const namesOf = (kind: ColumnContent['kind']): readonly string[] =>
    held.filter((one) => one.kind === kind).map((one) => objectColumn(one).name);
  return {
    sources: relationsIn(sources, span, held),
    dimensions: namesOf('dimension'),
    measures: namesOf('measure'),
  };
}

/** Returns each source's rows within the span as a relation, oldest source first. */
function relationsIn(
  { job: { named }, hot, objects }: Sources,
  span: Span,
  columns: readonly ColumnContent[],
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
