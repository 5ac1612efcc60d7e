/** Runs the scripts of a directory through a server: on hot rows, and again when they are sealed. */
import assert from 'node:assert';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { queryRequest, valueTest } from '../../src/promql/api.ts';
import type { ClockedServer } from '../support/servers/clocked-server.ts';
import { type ApiResponse, differenceOf, matrixOf, nameOf, promqlClient } from './client.ts';
import { type LoadedSeries, parseScript, type ScriptedQuery } from './script.ts';

export interface Outcome {
  readonly file: string;
  readonly query: ScriptedQuery;
  /** `native` and `experimental` are out of scope. */
  verdict: 'passed' | 'failed' | 'native' | 'experimental';
  problem?: string;
}

/** The tolerance of `promqltest`. */
const SHARE = 2e-6;

export async function runScripts(
  clocked: ClockedServer,
  directory: string,
): Promise<readonly Outcome[]> {
  const files = readdirSync(directory).filter((name) => name.endsWith('.test'));
  const outcomes = files
    .sort()
    .flatMap((file) =>
      parseScript(readFileSync(join(directory, file), 'utf8')).map(
        (query): Outcome => ({ file, query, verdict: unsupportedIn(query) ?? 'passed' }),
      ),
    );
  const open = () => outcomes.filter(({ verdict }) => verdict === 'passed');
  const clients = new Map<readonly LoadedSeries[], ReturnType<typeof promqlClient>>();
  for (const loaded of new Set(open().map(({ query }) => query.loaded))) {
    const table = `script_${clients.size}`;
    await clocked.createTable(table, {
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    clients.set(loaded, promqlClient(clocked.server, `labs/${table}`));
    await clients.get(loaded)!.write(loaded.filter(({ samples }) => samples.length > 0));
  }
  for (const state of ['hot', 'sealed']) {
    if (state === 'sealed') await clocked.advance('2d');
    assert.equal((await clocked.metric('tessera_memory_rows')) > 0, state === 'hot');
    for (const outcome of open()) {
      const problem = problemOf(
        outcome.query,
        await clients.get(outcome.query.loaded)!.ask(outcome.query),
      );
      if (problem) Object.assign(outcome, { verdict: 'failed', problem: `${state}: ${problem}` });
    }
  }
  return outcomes;
}

/** A query is out of scope if it is refused by name, or selects a series that cannot be sent. */
function unsupportedIn({
  query,
  start,
  end,
  step,
  loaded,
}: ScriptedQuery): LoadedSeries['unsupported'] {
  try {
    const { selections } = queryRequest(query, {
      startMs: start * 1e3,
      endMs: end * 1e3,
      stepMs: step * 1e3,
    });
    const isSelected = ({ labels }: LoadedSeries) =>
      selections.some(({ matchers }) =>
        matchers.every((each) => valueTest(each)(labels[each.name] ?? '')),
      );
    return loaded.find((series) => series.unsupported && isSelected(series))?.unsupported;
  } catch (error) {
    return /(native|experimental) .* not supported/.exec(
      `${error}`,
    )?.[1] as LoadedSeries['unsupported'];
  }
}

function problemOf({ expectations, expected }: ScriptedQuery, response: ApiResponse) {
  const { error, warnings = [], infos = [] } = response;
  if (error && !expectations.some((each) => each.startsWith('fail'))) return error;
  const notes: Record<string, readonly string[]> = {
    fail: error ? [error] : [],
    warn: warnings,
    info: infos,
  };
  for (const expectation of expectations) {
    const [, no, kind = '', form, text = ''] = /^(no_)?(\w+)\s*(msg:|regex:)?\s*(.*)$/.exec(
      expectation,
    )!;
    if (kind === 'string')
      return response.data.result[1] === text.slice(1, -1) ? undefined : 'another string';
    const matches = (note: string) =>
      form === 'msg:' ? note === text : new RegExp(text).test(note);
    if (notes[kind]?.some(matches) === Boolean(no))
      return `expected ${expectation}, got ${notes[kind]}`;
  }
  if (error) return undefined;
  const actual = matrixOf(response);
  if (expectations.includes('ordered') && `${actual.map(nameOf)}` !== `${expected.map(nameOf)}`)
    return `the order is ${actual.map(nameOf)}`;
  return differenceOf(actual, expected, { share: SHARE });
}
