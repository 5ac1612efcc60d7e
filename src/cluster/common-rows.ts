/**
 * The fallback protocol for exchanging hot rows between members of different versions. It dates
 * from the first release, so every version supports it, and it must never change:
 *
 *   POST <member>/member/rows?version=0.1.0     generations, columns ──► an image of each one's rows
 *
 * Members with the same FRAGMENT_FORMAT send fragments instead (cluster-readers.ts), which can
 * return aggregated groups. The request, the response and each image in it use V8 serialization.
 */

import { deserialize, serialize } from 'node:v8';
import { assertDefined } from '../base/assert.ts';
import type { GenerationId, LogIndex, ShardId } from '../base/brand.ts';
import type { RowBounds } from '../base/types.ts';
import type { SnapshotStatistics, TileImage } from '../memory/api.ts';
import {
  type Fragment,
  type FragmentsRequest,
  type FragmentsResponse,
  NO_FILTER,
  type Subtree,
  scanOf,
} from '../operators/api.ts';
import type { RemoteReaders } from '../scan/api.ts';

export const MEMBER_ROWS_PATH = '/member/rows';
/** The first release only accepts requests that carry its own version. */
export const COMMON_ROWS_VERSION = '0.1.0';

interface RequestedRows {
  readonly shard: ShardId;
  readonly generation: GenerationId;
  readonly rows: RowBounds;
  readonly columns: readonly number[];
}

// @format rows-request
interface RowsRequest {
  readonly due: readonly (readonly [ShardId, LogIndex])[];
  readonly wanted: readonly RequestedRows[];
}

interface SentRows {
  readonly kind: 'image';
  /** One image, serialized. */
  readonly blocks: readonly Uint8Array[];
  readonly statistics: SnapshotStatistics;
}

// @format rows-response
type RowsResponse =
  /** `parts` has one entry per requested generation. */
  | { readonly kind: 'rows'; readonly parts: readonly SentRows[] }
  | Exclude<FragmentsResponse, { readonly kind: 'read' }>;

/** Builds a request for the raw rows that the fragments read. */
export function commonRequest({ due, fragments }: FragmentsRequest): Uint8Array {
  const request: RowsRequest = { due: [...due], wanted: fragments.flatMap(requestedBy) };
  return serialize(request);
}

function requestedBy(fragment: Subtree): readonly RequestedRows[] {
  return scanOf(fragment).splits.map((source) => {
    if (source.kind !== 'generation') throw new Error('only members of one version share objects');
    const { shard, generation, rows, columns } = source;
    return { shard, generation, rows, columns };
  });
}

/** Converts a fallback response into the response to the original fragments. */
export function fromCommonResponse(
  body: Uint8Array,
  { fragments }: FragmentsRequest,
): FragmentsResponse {
  const response = deserialize(body) as RowsResponse;
  if (response.kind !== 'rows') return response;
  const tiles = response.parts.map(({ blocks, statistics }) => {
    const image = deserialize(assertDefined(blocks[0], 'an image')) as TileImage;
    return { generation: image.generation, statistics, image };
  });
  let first = 0;
  return {
    kind: 'read',
    results: fragments.map(scanOf).map(({ splits: sources }) => {
      const own = tiles.slice(first, first + sources.length);
      first += sources.length;
      return { blocks: [], tiles: own };
    }),
  };
}

/** Serves a request from a member of any version. */
export async function serveCommonRequest(
  body: Uint8Array,
  signal: AbortSignal,
  readHere: RemoteReaders['readHere'],
): Promise<Uint8Array> {
  const { due, wanted } = deserialize(body) as RowsRequest;
  const fragments = wanted.map((rows): Fragment => {
    const splits = [{ kind: 'generation', overlaps: [], ...rows } as const];
    return { kind: 'scan', scanId: 0, splits, filter: NO_FILTER, columns: [] };
  });
  const response = await readHere({ due: new Map(due), fragments }, signal);
  return serialize(response.kind === 'read' ? toCommonResponse(response) : response);
}

function toCommonResponse({
  results,
}: Extract<FragmentsResponse, { readonly kind: 'read' }>): RowsResponse {
  return {
    kind: 'rows',
    parts: results.map(({ tiles }) => {
      const { image, statistics } = assertDefined(tiles[0], 'the rows of a generation');
      return { kind: 'image', blocks: [serialize(assertDefined(image, 'an image'))], statistics };
    }),
  };
}
