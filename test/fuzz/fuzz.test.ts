/**
 * A short fuzzing run against a real server. TESSERA_TEST_SEED repeats a run, TESSERA_FUZZ_SECONDS
 * sets its length.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { testSetting } from '../harness/environment.ts';
import { loadTable } from '../sql/golden-load.ts';
import { startTessera, type Tessera } from '../support/servers/tessera.ts';
import { testSeed } from '../support/test-seed.ts';
import { runCampaign } from './campaign.ts';
import { readCorpus } from './corpus.ts';

const SECONDS = Number(testSetting('TESSERA_FUZZ_SECONDS') ?? 8);

/** Memory of all running queries, far below the limit that a campaign sets for the whole server. */
const QUERY_BYTES_MAX = 512 * 1024 ** 2;

let server: Tessera;
const corpus = readCorpus();

beforeAll(async () => {
  server = await startTessera({ args: ['--query-memory-limit', String(QUERY_BYTES_MAX)] });
  const nowMs = Date.now();
  for (const load of corpus.loads) await loadTable(server.write, load, nowMs);
});

afterAll(async () => {
  await server.dispose();
});

test('the query language answers every text with rows or with an error of its own', {
  timeout: (SECONDS + 120) * 1000,
}, async () => {
  console.log(`fuzz: TESSERA_TEST_SEED=${testSeed} TESSERA_FUZZ_SECONDS=${SECONDS}`);
  const result = await runCampaign(server, {
    seed: testSeed,
    seconds: SECONDS,
    corpus: corpus.statements,
    onFinding: ({ complaint, sql }) => console.log(`fuzz: ${complaint}\n      ${sql}`),
  });
  const { statements, accepted, rssBytesMax } = result;
  const rssMb = Math.round(rssBytesMax / 2 ** 20);
  console.log(`fuzz: ${statements} statements, ${accepted} accepted, ${rssMb} MB resident`);
  expect(result.findings).toEqual([]);
  expect(accepted).toBeGreaterThan(0);
});
