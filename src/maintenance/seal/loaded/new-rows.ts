/**
 * Decides which rows of a load a seal job writes. Those are the rows of its tile whose key nothing
 * else has. A row that equals a stored one needs no work. All others are left over for the write
 * path, so that the version rule has one implementation.
 */
import { nodeDisk } from '../../../host/files/node-disk.ts';
import type { KeyColumn } from '../../../magnetic/api.ts';
import { WHOLE_PLANE } from '../../../tiles/api.ts';
import type { Workspace } from '../column-buffer.ts';
import type { ObjectSource } from '../object-source.ts';
import type { SealJob } from '../seal-protocol.ts';
import { rowsOutside } from '../target-rows.ts';
import type { LoadInput, LoadOutcome } from './load-protocol.ts';
import { LoadedSource } from './loaded-source.ts';
import { readBlocks } from './read-blocks.ts';
import { SortedRows } from './sorted-rows.ts';
import { StoredMatches } from './stored-matches.ts';

/** What becomes of a row. */
const NEW = 0;
const ELSEWHERE = 1;
const REPEATED = 2;
const LEFT_OVER = 3;

export interface NewRows {
  /** All rows but the new ones are excluded from it. */
  readonly source: LoadedSource;
  readonly count: number;
  readonly outcome: LoadOutcome;
}

/** `open` opens an object of the job. */
export async function newRowsOf(
  job: SealJob,
  input: LoadInput,
  { keys, memory }: { readonly keys: readonly KeyColumn[]; readonly memory: Workspace },
  open: (object: SealJob['objects'][number]) => Promise<ObjectSource>,
): Promise<NewRows> {
  const { timeLo: fromTime, timeHi: untilTime, spaceLo, spaceHi } = input.target.rectangle;
  const contents = await readBlocks(nodeDisk, input.blocks, (bytes) => memory.take(bytes));
  const rows = new SortedRows(input, contents, { fromTime, untilTime }, memory);
  const source = new LoadedSource(rows, input, job.sortFirst);
  const isSplit = spaceHi - spaceLo < WHOLE_PLANE.spaceHi;
  const fates = isSplit ? await rowsOutside(input.target, source, keys) : new Uint8Array(rows.rows);
  for (const position of rows.duplicates)
    if (fates[position] !== ELSEWHERE) fates[position] = LEFT_OVER;
  let matched = 0;
  let stored: StoredMatches | undefined;
  for (const each of rows.rows === 0 ? [] : job.objects) {
    stored ??= await StoredMatches.of(source, keys);
    const object = await open(each);
    try {
      const matches = await stored.find(object);
      const isCompared = matches.stored.length > 0 && input.comparable.includes(each.key);
      if (isCompared) await object.fetchAll();
      const isRepeat = isCompared ? await stored.repeats(object, matches, job.layout) : undefined;
      matched += matches.loaded.length;
      for (const [at, position] of matches.loaded.entries()) {
        if (fates[position] === ELSEWHERE) continue;
        fates[position] = fates[position] === NEW && isRepeat?.[at] ? REPEATED : LEFT_OVER;
      }
    } finally {
      object.close();
    }
  }
  const areAllNew = !isSplit && matched + rows.duplicates.length === 0;
  const counts = [areAllNew ? fates.length : 0, 0, 0, 0];
  for (let position = 0; !areAllNew && position < fates.length; position++)
    counts[fates[position]!]!++;
  const count = counts[NEW]! < input.rowsMin ? 0 : counts[NEW]!;
  const isLeft = (fate: number) => fate === LEFT_OVER || (fate === NEW && count === 0);
  const hasLeft = counts[LEFT_OVER]! + counts[NEW]! > count;
  const leftOver = hasLeft
    ? rows
        .ordinals()
        .filter((_, at) => isLeft(fates[at]!))
        .sort()
    : NO_ROWS;
  for (let at = 0; count < fates.length && at < fates.length; at++)
    source.isExcluded[at] = Number(fates[at] !== NEW);
  return { source, count, outcome: { matched, repeated: counts[REPEATED]!, leftOver } };
}

const NO_ROWS = new Int32Array(0);
