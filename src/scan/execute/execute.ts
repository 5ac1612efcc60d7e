/**
 * Runs operators in the calling thread, according to the contract in operators/operators.ts. Their
 * splits are in local memory or on local disk.
 *
 * One function runs each kind of operator: runScan(), runAggregate() and runBySeries(). It returns
 * a table if a root reads the operator, and a FragmentResult if the operator is below an exchange.
 * It resolves with undefined if the operator gives up, and throws RunFailure.
 */

import { assert } from '../../base/assert.ts';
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
import { runAggregate } from './aggregate/aggregate.ts';
import { runBySeries } from './by-series/by-series.ts';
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

/** What an operator returns. Undefined means that it has given up. */
export type OperatorOutput = OpenOperator | FragmentResult | undefined;

function runOperator(
  operator: Fragment,
  thread: ReadingThread,
  context: RunContext,
): Promise<OperatorOutput> {
  return timed(readingOf(operator, context), () => {
    if (operator.kind === 'aggregate') return runAggregate(operator, thread, context);
    if (operator.kind === 'by-series') return runBySeries(operator, thread, context);
    return runScan(operator, thread, contextOf(operator, context));
  });
}

async function runScan(
  scan: Scan,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<OperatorOutput> {
  if (scan.foundBytesMax !== undefined) return await searchRows(scan, thread, reading);
  if (scan.streamedRows !== undefined) return new StreamedScanSource(scan, thread, reading);
  return new TileScanSource(scan, await openNeededRows(scan, thread, reading));
}

/** Runs an input of a root, and returns its rows or groups as a table. */
export async function openOperator(
  operator: Fragment,
  thread: ReadingThread,
  context: RunContext,
): Promise<OpenOperator | undefined> {
  const table = await runOperator(operator, thread, context);
  if (table === undefined) return undefined;
  assert('open' in table, 'the input of a root returns a table');
  meterCursors(table, readingOf(operator, context), operator.kind === 'scan' ? 0 : VALUE_BYTES);
  return table;
}

/**
 * Runs an operator below an exchange. If its tiles are marked as `sent`, another process needs
 * their rows, and it returns copies of them instead.
 */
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
    return { blocks: [], tiles: images };
  }
  const result = await runOperator(fragment, thread, context);
  if (result === undefined) return undefined;
  assert('blocks' in result, 'a fragment returns blocks');
  const read = fragment.kind === 'scan' ? result.tiles : tiles.map(({ tile }) => tileOf(tile));
  return {
    ...result,
    tiles: read,
    ...(fragment.meter !== undefined && { readings: context.readings }),
  };
}

export function tileOf({ generation, statistics }: Omit<FragmentTile, 'image'>): FragmentTile {
  return { generation, statistics };
}
