/**
 * Dispatches the requests that a query worker gets besides whole statements.
 * query/execute/run/thread-run.ts calls it in the worker's thread.
 *
 *     request      what the worker does
 *     a fragment   runs a scan or an aggregate whose result another thread or process needs
 *     decode       decodes an object into the layout of a tile, e.g. for the object cache
 *     pack         compresses one column of an object for the column cache
 *     last-rows    finds the newest row of each series for the last-value cache
 */

import type { TileImage } from '../../memory/api.ts';
import type { DecodeRequest, Fragment, FragmentResult } from '../../operators/api.ts';
import { decodeObject } from '../read/decode-object.ts';
import { type ColumnImage, type PackRequest, packColumn } from '../read/packed/pack-column.ts';
import { filesOf, type ReadingThread } from '../read/read-context.ts';
import { type LastRowsRequest, readLastRows } from '../read/read-last-rows.ts';
import { runFragment, tileOf } from './execute.ts';
import type { RunContext } from './meters.ts';

export type ReadRequest = Fragment | DecodeRequest | PackRequest | LastRowsRequest;

export interface ReadResult extends FragmentResult {
  /** The result of a PackRequest. */
  readonly column?: ColumnImage;
}

/** Resolves with undefined if the result exceeds its limit. Throws RunFailure. */
export async function serveRead(
  request: ReadRequest,
  thread: ReadingThread,
  context: RunContext,
): Promise<ReadResult | undefined> {
  switch (request.kind) {
    case 'pack':
      return { blocks: [], tiles: [], column: await packColumn(request, thread, context) };
    case 'decode': {
      const memory = { slabs: thread.slabs, lent: request.lent };
      const { signal, fetch } = context;
      const { summaries } = filesOf(thread, context);
      return resultOf(await decodeObject(request.object, { memory, signal, fetch, summaries }));
    }
    case 'last-rows': {
      const image = await readLastRows(request, thread, context);
      return image && resultOf(image);
    }
    default:
      return await runFragment(request, thread, context);
  }
}

function resultOf(image: TileImage): ReadResult {
  return { blocks: [], tiles: [{ ...tileOf(image), image }] };
}
