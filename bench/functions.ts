/**
 * `npm run bench -- functions [--rows 100000] [--only NAME]`
 *
 * Prints the CPU time per row of SQL functions that call JavaScript: as queries run them, with the
 * fast path `native_strings` disabled, and for DuckDB's closest function, whose results may differ.
 * The calls run in this process, on a Parquet file of web requests. URLs and JSON documents are
 * unique, and there are 50 user agents. The time for an empty file is subtracted.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type FastPath, FastPaths } from '../src/base/fast-paths.ts';
import { quotedText } from '../src/base/text/sql-quotes.ts';
import { renderSql } from '../src/base/text/sql-template.ts';
import { openEngine, readRows } from '../src/engine/api.ts';
import { analyse } from '../src/query/analyse/api.ts';
import { registerFunctions } from '../src/query/functions/register-functions.ts';
import { lowerQuery } from '../src/query/lower/api.ts';
import { parseStatement } from '../src/query/parse/api.ts';
import { planQuery, sqlPlan } from '../src/query/plan/api.ts';
import { TEST_NOW, TEST_SCHEMA } from '../test/support/sql/test-schema.ts';
import { numberFlag, textFlag } from './lib/flags.ts';
import { cpuMs, describeMachine } from './lib/machine.ts';

const ROWS = numberFlag('rows', 100_000);
const RUNS = 2;

/** The SQL that generates each column from the row number `i`. */
const COLUMNS = {
  url: `'https://shop' || i % 7 || '.example.com/products/' || hash(i) % 5000 || '/view?ref=mail&id=' || i`,
  agent: `'Mozilla/5.0 (X11; Linux x86_64) Firefox/' || 80 + hash(i) % 50 || '.0'`,
  json: `'{"user":"u' || i || '","status":200,"ms":' || i % 900 || '.25,"geo":{"city":"Oslo"},"tags":["a","b"]}'`,
};

/** A column, a call in which `note` stands for it, and DuckDB's closest function. */
const CALLS: readonly (readonly [keyof typeof COLUMNS, string, string?])[] = [
  ['url', `regexp_like(note, 'products/1')`, `regexp_matches(note, 'products/1')`],
  [
    'url',
    `regexp_like(note, '/[0-9]+5/(view|buy)')`,
    `regexp_matches(note, '/[0-9]+5/(view|buy)')`,
  ],
  ['url', `regexp_like(note, '(?i)ID=[0-9]*7$')`, `regexp_matches(note, '(?i)ID=[0-9]*7$')`],
  [
    'url',
    `regexp_extract(note, 'products/([0-9]+)', 1)`,
    `regexp_extract(note, 'products/([0-9]+)', 1)`,
  ],
  ['url', `regexp_extract_all(note, '[0-9]+')`, `regexp_extract_all(note, '[0-9]+')`],
  ['url', `regexp_replace(note, '[0-9]+', 'N')`, `regexp_replace(note, '[0-9]+', 'N', 'g')`],
  ['url', `regexp_split(note, '[?&]')`, `string_split_regex(note, '[?&]')`],
  ['agent', `regexp_like(note, 'Firefox/1[0-9]+')`, `regexp_matches(note, 'Firefox/1[0-9]+')`],
  [
    'agent',
    `regexp_extract(note, 'Firefox/([0-9]+)', 1)`,
    `regexp_extract(note, 'Firefox/([0-9]+)', 1)`,
  ],
  ['url', 'url_extract_host(note)'],
  ['url', 'url_extract_path(note)'],
  ['url', `url_extract_parameter(note, 'id')`],
  ['url', 'url_decode(note)', 'url_decode(note)'],
  ['url', 'url_encode(note)', 'url_encode(note)'],
  ['json', `json_extract_scalar(note, '$.ms')`, `json_extract_string(note, '$.ms')`],
  ['json', `json_extract_scalar(note, '$.geo.city')`, `json_extract_string(note, '$.geo.city')`],
  ['json', `json_extract(note, '$.geo')`, `json_extract(note, '$.geo')`],
  ['json', `json_size(note, '$.tags')`, `json_array_length(note, '$.tags')`],
  ['url', `split_part(note, '/', 4)`, `split_part(note, '/', 4)`],
  ['url', `split(note, '/', 4)`, `string_split(note, '/')`],
  ['url', `strrpos(note, '/')`],
  ['url', 'reverse(note)', 'reverse(note)'],
  ['agent', 'reverse(note)', 'reverse(note)'],
  ['url', 'normalize(note)', 'nfc_normalize(note)'],
  ['url', `levenshtein_distance(note, 'shop')`, `levenshtein(note, 'shop')`],
];

const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
const engine = await openEngine({
  memoryLimitBytes: 2 ** 30,
  threads: 1,
  tempDirectory: directory,
  allowedDirectories: [directory],
});
registerFunctions(engine);
const fullFile = await writeRequests(ROWS);
const emptyFile = await writeRequests(0);

console.log(`machine   ${describeMachine()}\n`);
printRow('ns per row', ['Tessera', 'disabled', 'DuckDB']);
for (const [column, call, equivalent] of CALLS) {
  if (!call.startsWith(textFlag('only') ?? '')) continue;
  const direct = (table: string) =>
    `SELECT count(${equivalent}) FROM (SELECT "${column}" AS note FROM ${table})`;
  printRow(call.replace('note', column), [
    await nanosPerRow((table) => lowered(call, column, table, [])),
    await nanosPerRow((table) => lowered(call, column, table, ['native_strings'])),
    equivalent === undefined ? '' : await nanosPerRow(direct),
  ]);
}
await engine.close();

/** Returns the path of the file as a SQL literal. */
async function writeRequests(rows: number): Promise<string> {
  const file = quotedText(join(directory, `${rows}.parquet`));
  const columns = Object.entries(COLUMNS).map(([name, sql]) => `${sql} AS "${name}"`);
  await readRows(engine, `COPY (SELECT ${columns} FROM range(${rows}) AS t(i)) TO ${file}`);
  return file;
}

function lowered(call: string, column: string, table: string, disabled: FastPath[]): string {
  const analysed = analyse(parseStatement(`SELECT count(${call}) FROM db.status`), TEST_SCHEMA);
  if (analysed.kind !== 'query') throw new Error(`${call} is not an expression`);
  const context = { nowNanos: TEST_NOW, fastPaths: new FastPaths(['kernels', ...disabled]) };
  const plan = sqlPlan(planQuery(analysed, context), context, { exactScans: false });
  const names = plan.scans
    .flatMap((scan) => scan.columns)
    .map(({ name }) => `"${column}" AS ${name}`);
  return renderSql(lowerQuery(plan, context), () => `(SELECT ${names} FROM ${table})`);
}

async function nanosPerRow(sqlOn: (table: string) => string): Promise<string> {
  const ms = (await leastCpuMs(sqlOn(fullFile))) - (await leastCpuMs(sqlOn(emptyFile)));
  return ((ms * 1e6) / ROWS).toFixed(0);
}

async function leastCpuMs(sql: string): Promise<number> {
  let least = Number.POSITIVE_INFINITY;
  for (let run = 0; run < RUNS; run++) {
    const before = cpuMs();
    await readRows(engine, sql);
    least = Math.min(least, cpuMs() - before);
  }
  return least;
}

function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(50) + cells.map((cell) => cell.padStart(10)).join(''));
}
