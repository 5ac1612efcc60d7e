/** Tests that members of the first release and of this one read each other's messages. */

import { deserialize } from 'node:v8';
import { expect, test } from 'vitest';
import { FIRST_RELEASE } from '../../test/support/inputs/first-release-rows.ts';
import { ALL_TIME, readRows, rowText } from '../../test/support/models/memory-model.ts';
import { assertDefined } from '../base/assert.ts';
import { createMemoryStore } from '../memory/api.ts';
import type { Fragment } from '../operators/api.ts';
import { type FragmentsRequest, type FragmentsResponse, withSplits } from '../operators/api.ts';
import { TileDictionaries } from '../scan/api.ts';
import { runFragment } from '../scan/execute/execute.ts';
import { commonRequest, fromCommonResponse, serveCommonRequest } from './common-rows.ts';

const { request, answer } = FIRST_RELEASE;
const { signal } = new AbortController();

/** The rows as they were written: series, time, version and values. */
const ROWS = [
  'load|0=h0 @1797807600000000000 v1 4:number:0 5:bigint:0 6:string:t0 7:boolean:true 8:bigint:1797807600000000000',
  'load|0=h1 @1797807601000000000 v2 4:number:0.125 6:string:t1 7:boolean:false 8:bigint:1797807600001000000',
  'load|0=h1 @1797807603000000000 v4 4:number:0.375 5:bigint:-3 6:string:t3 8:bigint:1797807600003000000',
  'load|0=h0|1=g @1797807602000000000 v3 4:number:0.25 5:bigint:-2 6:string:t2 7:boolean:true 8:bigint:1797807600002000000',
];

/** The request as this version understands it. */
async function understood(): Promise<FragmentsRequest> {
  let seen: FragmentsRequest | undefined;
  await serveCommonRequest(request, signal, async (parts) => {
    seen = parts;
    return { kind: 'gone' };
  });
  return assertDefined(seen, 'a request');
}

/** An answer with its images as objects, so that it can be compared. */
function opened(body: Uint8Array): unknown {
  const { parts, ...rest } = deserialize(body) as { parts: { blocks: Uint8Array[] }[] };
  return {
    ...rest,
    parts: parts.map(({ blocks, ...part }) => ({
      ...part,
      blocks: blocks.map((b) => deserialize(b)),
    })),
  };
}

test('a request means the same to both', async () => {
  const parts = await understood();
  expect(parts).toMatchObject({
    due: new Map([[1, 1]]),
    fragments: [
      { splits: [{ kind: 'generation', generation: 1, shard: 1, columns: [4, 5, 6, 7, 8] }] },
    ],
  });
  expect(deserialize(commonRequest(parts))).toEqual(deserialize(request));
});

test('rows of the first release are read, and sent as it would send them', async () => {
  const read = fromCommonResponse(answer, await understood());
  const { tiles } = assertDefined(read.kind === 'read' ? read.results[0] : undefined, 'a part');
  const memory = createMemoryStore({ memoryLimitBytes: 2 ** 26 });
  const tile = await memory.adoptImage(assertDefined(tiles[0]?.image, 'an image'));
  const { descriptor } = tile.snapshot(ALL_TIME);
  expect(readRows(memory.slabs, descriptor).map(rowText)).toEqual(ROWS);

  const readHere = async ({ fragments }: FragmentsRequest): Promise<FragmentsResponse> => {
    // The first member's statistics counted the bytes of a column more.
    const { statistics } = assertDefined(tiles[0], 'a tile');
    const sent = [4, 5, 6, 7, 8];
    const source = { kind: 'tile' as const, tile: { ...descriptor, statistics }, place: 0, sent };
    const thread = { engine: undefined, slabs: memory.slabs, dictionaries: new TileDictionaries() };
    const deps = { turn: async () => {}, signal, readings: [] };
    const rows = await runFragment(withSplits(fragments[0] as Fragment, [source]), thread, deps);
    return { kind: 'read', results: [assertDefined(rows, 'rows')] };
  };
  expect(opened(await serveCommonRequest(request, signal, readHere))).toEqual(opened(answer));
});
