/**
 * Runs operators in the calling thread. Their splits are in local memory or on local disk.
 *
 *   openOperator()   for this thread: its rows or groups as a table
 *   runFragment()    for the exchange above it: encoded blocks, and what is left of tiles
 *
 * Both resolve with undefined if the operator gives up, and throw RunFailure.
 */

import type { ScanSource } from '../../engine/api.ts';
import { imageOf, TileReader, trimmedSnapshot } from '../../memory/api.ts';
import {
  type Fragment,
  type FragmentResult,
  type FragmentTile,
  passesAll,
  type Scan,
  scanOf,
} from '../../operators/api.ts';
import { RowSelection } from '../kernel/rows/row-selection.ts';
import type { ReadContext, ReadingThread } from '../read/read-context.ts';
import { finalGroups, partialStates } from './aggregate/aggregate.ts';
import { openBySeries, statesBySeries } from './by-series/by-series.ts';
import {
  contextOf,
  meterCursors,
  type RunContext,
  readingOf,
  timed,
  VALUE_BYTES,
} from './meters.ts';
import { openTile } from './open-tiles.ts';
import { openNeededRows, searchRows } from './search/search-rows.ts';
import { StreamedScanSource } from './streamed-scan.ts';
import { TileScanSource } from './tile-scan-source.ts';

export interface OpenOperator extends ScanSource {
  /** The rows of the tiles that it has opened, and how many of them it has read so far. */
  readonly rowsOpened: number;
  readonly rowsRead: number;
  /** The number of its rows, if that is known before they are read. */
  readonly rowsKnown?: number | undefined;
  /** The error that a cursor has passed to the engine, which may not report it. */
  readonly failure?: unknown;
  /** Present if it holds files. Its reading must have been interrupted. */
  close?(): Promise<void>;
}

export function openOperator(
  operator: Fragment,
  thread: ReadingThread,
  context: RunContext,
): Promise<OpenOperator | undefined> {
  const meter = readingOf(operator, context);
  const open = (): Promise<OpenOperator | undefined> => {
    if (operator.kind === 'aggregate') return finalGroups(operator, thread, context);
    if (operator.kind === 'by-series') return openBySeries(operator, thread, context);
    return openScan(operator, thread, contextOf(operator, context));
  };
  if (meter === undefined) return open();
  return timed(meter, open).then((opened) => {
    if (opened) meterCursors(opened, meter, operator.kind === 'scan' ? 0 : VALUE_BYTES);
    return opened;
  });
}

async function openScan(scan: Scan, thread: ReadingThread, reading: ReadContext) {
  if (scan.streamedRows !== undefined) return new StreamedScanSource(scan, thread, reading);
  return new TileScanSource(scan, await openNeededRows(scan, thread, reading));
}

export async function runFragment(
  fragment: Fragment,
  thread: ReadingThread,
  context: RunContext,
): Promise<FragmentResult | undefined> {
  const tiles = scanOf(fragment).splits.filter((split) => split.kind === 'tile');
  if (tiles.some(({ sent }) => sent !== undefined)) {
    const isFiltered = fragment.kind === 'scan' && !passesAll(fragment.filter);
    const images = tiles.map((split) => {
      const tile = isFiltered
        ? trimmedSnapshot(split.tile, new RowSelection(openTile(thread, split), fragment.filter))
        : split.tile;
      const image = imageOf(new TileReader(thread.slabs, tile), new Set(split.sent));
      return { ...tileOf(tile), image };
    });
    return { groups: [], tiles: images };
  }
  const meter = readingOf(fragment, context);
  const result = await timed(meter, async () => {
    if (fragment.kind === 'scan')
      return await searchRows(fragment, thread, contextOf(fragment, context));
    const groups = await (fragment.kind === 'aggregate'
      ? partialStates(fragment, thread, context)
      : statesBySeries(fragment, thread, context));
    return groups && { groups, tiles: tiles.map(({ tile }) => tileOf(tile)) };
  });
  return result && meter ? { ...result, readings: context.readings } : result;
}

export function tileOf({ generation, statistics }: Omit<FragmentTile, 'image'>): FragmentTile {
  return { generation, statistics };
}
