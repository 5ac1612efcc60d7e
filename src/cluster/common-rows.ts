/**
 * The form in which members of different versions send each other hot rows. It is that of the first
 * release, so all versions know it, and it never changes:
 *
 *   POST <member>/member/rows?version=0.1.0     generations, columns ──► an image of each one's rows
 *
 * Members of the same FRAGMENT_FORMAT send parts instead (other-readers.ts), which may be answered by
 * groups. Request and answer are plain data in V8's own format, and so is each image in the answer.
 */
import { deserialize, serialize } from 'node:v8';
import { assertDefined } from '../base/assert.ts';
import type { GenerationId, LogIndex, ShardId } from '../base/brand.ts';
import type { SnapshotRequest, SnapshotStatistics, TileImage } from '../memory/api.ts';
import type { Fragment, FragmentsRequest, FragmentsResponse, Others } from '../scan/api.ts';

export const MEMBER_ROWS_PATH = '/member/rows';
/** The first release only answers requests that name its own version. */
export const COMMON_ROWS_VERSION = '0.1.0';

interface WantedRows {
  readonly shard: ShardId;
  readonly generation: GenerationId;
  readonly rows: SnapshotRequest;
  readonly columns: readonly number[];
}

// @format rows-request
interface RowsRequest {
  readonly due: readonly (readonly [ShardId, LogIndex])[];
  readonly wanted: readonly WantedRows[];
}

interface SentRows {
  readonly kind: 'image';
  /** One image, serialized. */
  readonly blocks: readonly Uint8Array[];
  readonly statistics: SnapshotStatistics;
}

// @format rows-response
type RowsAnswer =
  /** `parts` has an entry for each generation that is wanted. */
  | { readonly kind: 'rows'; readonly parts: readonly SentRows[] }
  | Exclude<FragmentsResponse, { readonly kind: 'read' }>;

/** Returns the request for all rows that the parts need, as they are. */
export function commonRequest({ due, parts }: FragmentsRequest): Uint8Array {
  const request: RowsRequest = { due: [...due], wanted: parts.flatMap(wantedBy) };
  return serialize(request);
}

function wantedBy({ sources }: Fragment): readonly WantedRows[] {
  return sources.map((source) => {
    if (source.kind !== 'generation') throw new Error('only members of one version share objects');
    const { shard, generation, rows, columns } = source;
    return { shard, generation, rows, columns };
  });
}

/** Returns the answer to the parts, of which `body` has the rows. */
export function fromCommonAnswer(body: Uint8Array, { parts }: FragmentsRequest): FragmentsResponse {
  const answer = deserialize(body) as RowsAnswer;
  if (answer.kind !== 'rows') return answer;
  const tiles = answer.parts.map(({ blocks, statistics }) => {
    const image = deserialize(assertDefined(blocks[0], 'an image')) as TileImage;
    return { generation: image.generation, statistics, image };
  });
  let first = 0;
  return {
    kind: 'read',
    parts: parts.map(({ sources }) => {
      const own = tiles.slice(first, first + sources.length);
      first += sources.length;
      return { groups: [], tiles: own };
    }),
  };
}

/** Answers the request of a member that may have any version. */
export async function answerCommonRequest(
  body: Uint8Array,
  signal: AbortSignal,
  readHere: Others['readHere'],
): Promise<Uint8Array> {
  const { due, wanted } = deserialize(body) as RowsRequest;
  const parts = wanted.map((rows): Fragment => {
    const sources = [{ kind: 'generation', rivals: [], ...rows } as const];
    return { kind: 'part', scanId: 0, sources, columns: [] };
  });
  const answer = await readHere({ due: new Map(due), parts }, signal);
  return serialize(answer.kind === 'read' ? toCommonAnswer(answer) : answer);
}

function toCommonAnswer({
  parts,
}: Extract<FragmentsResponse, { readonly kind: 'read' }>): RowsAnswer {
  return {
    kind: 'rows',
    parts: parts.map(({ tiles }) => {
      const { image, statistics } = assertDefined(tiles[0], 'the rows of a generation');
      return { kind: 'image', blocks: [serialize(assertDefined(image, 'an image'))], statistics };
    }),
  };
}
