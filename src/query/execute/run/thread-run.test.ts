/** Tests how the rows of a run are divided into pages. */

import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { SPILL_FOLDER } from '../../../../test/support/spill-folder.ts';
import { type Engine, openEngine } from '../../../engine/api.ts';
import { Slabs } from '../../../memory/api.ts';
import { TileDictionaries } from '../../../scan/fragment/tile-dictionaries.ts';
import { ThreadRun } from './thread-run.ts';
import type { PageRequest } from './worker-protocol.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openEngine({
    memoryLimitBytes: 256 * 1024 * 1024,
    threads: 1,
    tempDirectory: SPILL_FOLDER,
    allowedDirectories: [],
  });
});
afterAll(() => engine.close());

const TOO_LARGE =
  'Query aborted as max page response size has been exceeded by the output result row';

/** Returns the JSON of the pages, and at the end the error if the run fails. */
async function pagesOf(lengths: readonly number[], request: PageRequest): Promise<string[]> {
  const run = new ThreadRun(
    { engine, slabs: new Slabs(), dictionaries: new TileDictionaries() },
    {
      kind: 'sql',
      sql: `SELECT repeat('x', unnest([${lengths.join()}]::INTEGER[]))`,
      types: [{ kind: 'varchar' }],
      scans: [],
    },
  );
  const pages: string[] = [];
  for (let isLast = false; !isLast; ) {
    const answer = await run.page(request);
    if (answer.kind === 'failed') {
      pages.push(answer.text);
      break;
    }
    pages.push(Buffer.from(answer.page.rows).toString());
    isLast = answer.page.last;
  }
  await run.close();
  return pages;
}

/** Returns the expected pages. A row that does not fit begins the next page, or ends the run. */
function plainPages(lengths: readonly number[], { rowsMax, bytesMax }: PageRequest): string[] {
  const pages: string[][] = [[]];
  for (const length of lengths) {
    const row = `{"Data":[{"ScalarValue":"${'x'.repeat(length)}"}]}`;
    const page = pages.at(-1) ?? [];
    const bytes = page.join().length + (page.length > 0 ? 1 : 0) + row.length;
    if (page.length < rowsMax && bytes <= bytesMax) page.push(row);
    else pages.push([row]);
    if (row.length > bytesMax) {
      if (page.length === 0) pages.shift();
      return [...pages.slice(0, -1).map((rows) => rows.join()), TOO_LARGE];
    }
  }
  return pages.map((rows) => rows.join());
}

test('a page is cut where the next row would be one too many or not fit', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.array(fc.integer({ min: 0, max: 60 }), { maxLength: 40 }),
      fc.record({
        rowsMax: fc.integer({ min: 1, max: 50 }),
        bytesMax: fc.integer({ min: 60, max: 400 }),
      }),
      async (lengths, request) => {
        expect(await pagesOf(lengths, request)).toEqual(plainPages(lengths, request));
      },
    ),
    { numRuns: 200 },
  );
});
