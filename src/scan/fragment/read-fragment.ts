/**
 * Reads fragments in the calling thread. Their sources are in local memory or on local disk.
 *
 *   readFragment()  for another thread or process, which merges the result with its own
 *   readGroups()    for this thread: the fragment's groups, merged with its partial groups
 *
 * open-tiles.ts opens the sources in memory, and group-blocks.ts aggregates tiles and objects.
 */

import { sumOf } from '../../base/arithmetic.ts';
import { assertDefined } from '../../base/assert.ts';
import { KERNEL_CELLS_PER_TURN } from '../../base/limits/query.ts';
import { imageOf, TileReader } from '../../memory/api.ts';
import { type ColumnImage, type PackRequest, packColumn } from '../column-cache/pack-column.ts';
import { decodeObject } from '../decode-object.ts';
import { MergedGroups } from '../kernel/groups/merged-groups.ts';
import { mergedBytes } from '../kernel/groups/partial-groups.ts';
import { KernelRun } from '../kernel/kernel-run.ts';
import { isBySeriesAndTime, isInMemory, rowsOf } from '../kernel-extents.ts';
import { type LastRowsRequest, readLastRows } from '../last-values/read-last-rows.ts';
import type { DecodeRequest } from '../object-cache/cached-object.ts';
import { TooManyGroups } from '../run-failure.ts';
import { searchRows } from '../search/search-rows.ts';
import {
  decodeGroups,
  encodeGroups,
  type Fragment,
  type FragmentResult,
  type FragmentTile,
  type GroupsFragment,
} from './fragment.ts';
import { groupBlocks, type OpenFragment } from './group-blocks.ts';
import { GroupsSource } from './groups-source.ts';
import { openRows, type ReadContext, type ReadingThread } from './open-tiles.ts';
import { wholeGroups } from './whole-groups.ts';

export type ReadRequest = Fragment | DecodeRequest | PackRequest | LastRowsRequest;

export interface ReadResult extends FragmentResult {
  /** The result of a PackRequest. */
  readonly column?: ColumnImage;
}

/**
 * Resolves with undefined if the result exceeds the size limit. Throws RunFailure and EngineError.
 */
export async function readFragment(
  fragment: ReadRequest,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<ReadResult | undefined> {
  if (fragment.kind === 'pack')
    return { groups: [], tiles: [], column: await packColumn(fragment, thread, reading) };
  if (fragment.kind === 'decode') {
    const memory = { slabs: thread.slabs, lent: fragment.lent };
    const options = { memory, signal: reading.signal };
    const image = await decodeObject(
      assertDefined(thread.engine, 'an engine'),
      fragment.object,
      options,
    );
    return { groups: [], tiles: [{ ...tileOf(image), image }] };
  }
  if (fragment.kind === 'last-rows') {
    const image = await readLastRows(fragment, thread, reading);
    return image && { groups: [], tiles: [{ ...tileOf(image), image }] };
  }
  const tiles = fragment.sources.flatMap((source) => (source.kind === 'tile' ? source : []));
  if (tiles.some(({ sent }) => sent !== undefined)) {
    const images = tiles.map(({ tile, sent }) => {
      const image = imageOf(new TileReader(thread.slabs, tile), new Set(sent));
      return { ...tileOf(tile), image };
    });
    return { groups: [], tiles: images };
  }
  try {
    if (!('kernel' in fragment)) return await searchRows(fragment, thread, reading);
    const groups = await groupsOf(fragment, thread, reading);
    return groups && { groups, tiles: tiles.map(({ tile }) => tileOf(tile)) };
  } catch (error) {
    if (error instanceof TooManyGroups) return undefined;
    throw error;
  }
}

function tileOf({ generation, statistics }: Omit<FragmentTile, 'image'>): FragmentTile {
  return { generation, statistics };
}

async function groupsOf(
  fragment: GroupsFragment,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<readonly Uint8Array[] | undefined> {
  const { kernel, sources, groupsBytesMax = Infinity, blockBytesMax } = fragment;
  const tiles = await openRows(sources, thread, reading);
  // Blocks are merged here if they have many groups in common.
  const isMerged = !sources.every(isInMemory) && sources.length > 1 && !isBySeriesAndTime(kernel);
  const merged = isMerged ? new MergedGroups(kernel) : undefined;
  const encoded: Uint8Array[] = [];
  const isTooLarge = () => sumOf(encoded, ({ length }) => length) > groupsBytesMax;
  let blockBytes = 0;
  for await (const block of groupBlocks({ fragment, tiles }, thread, reading)) {
    if (blockBytesMax !== undefined) blockBytes += mergedBytes(block);
    if (blockBytes > (blockBytesMax ?? 0) || isTooLarge()) return undefined;
    if (merged) merged.add(block);
    else encoded.push(encodeGroups(block));
  }
  if (merged) encoded.push(encodeGroups(merged.partial()));
  return isTooLarge() ? undefined : encoded;
}

/** Returns the groups of a fragment's sources, merged with the partial groups it carries. */
export async function readGroups(
  { fragment, tiles }: OpenFragment,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<GroupsSource> {
  const { kernel, groups } = fragment;
  if (fragment.hasManyTexts)
    return new GroupsSource(fragment, await wholeGroups(fragment, tiles, thread, reading));
  if (groups === undefined && fragment.sources.every(isInMemory)) {
    const run = new KernelRun(kernel, tiles, thread.ordinals);
    while (!run.advance(KERNEL_CELLS_PER_TURN)) await reading.turn();
    return new GroupsSource(fragment, run, () => new KernelRun(kernel, tiles, thread.ordinals));
  }
  const merged = new MergedGroups(kernel);
  merged.rowsRead = rowsOf(tiles.map(({ reader }) => reader.descriptor.statistics));
  for await (const block of groupBlocks({ fragment, tiles }, thread, reading)) merged.add(block);
  for (const bytes of groups ?? []) {
    merged.add(decodeGroups(bytes));
    await reading.turn();
  }
  return new GroupsSource(fragment, merged);
}
