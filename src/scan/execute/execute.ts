/**
 * Runs the operators of a physical plan that need no SQL (`scan`, `aggregate` and `by-series`) in
 * the calling thread, according to the contract in operators/operators.ts. The tiles and objects
 * that they read, their *splits*, are in local memory or on local disk. There are two entry points:
 *
 *     openOperator()   runs an operator whose output the root of the plan reads in the same thread
 *                      (query/execute/run/plan-execution.ts), and returns a table with cursors
 *     runFragment()    runs a *fragment*, which is work that an exchange has sent to this thread,
 *                      and returns a FragmentResult that can be sent back
 *
 * One function runs each kind of operator: runScan(), runAggregate() and runBySeries(). It resolves
 * with undefined if the operator *gives up*, which means that it has exceeded one of its limits and
 * the statement must be planned in another way. Failures are thrown as RunFailure.
 */

import { assert } from '../../base/assert.ts';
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
import type { OpenOperator, OperatorOutput } from './operator-output.ts';
import { openNeededRows, searchRows } from './search/search-rows.ts';
import { StreamedScanSource } from './streamed-scan.ts';
import { TileScanSource } from './tile-scan-source.ts';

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

/**
 * Runs a scan in the way that the planner has chosen: as a search for a few rows below an exchange,
 * as a stream of the rows of objects, or else as a table over rows that are in memory.
 */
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
 * their raw rows. The operator is then not run, and the result has an image of each tile instead: a
 * copy that does not depend on this process's memory.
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
  // A search reports what is left of its tiles. For other operators, all input tiles are reported.
  const read = fragment.kind === 'scan' ? result.tiles : tiles.map(({ tile }) => tileOf(tile));
  return {
    ...result,
    tiles: read,
    ...(fragment.meter !== undefined && { readings: context.readings }),
  };
}

/** Keeps only the fields by which a FragmentResult reports that a tile was read. */
export function tileOf({ generation, statistics }: Omit<FragmentTile, 'image'>): FragmentTile {
  return { generation, statistics };
}
