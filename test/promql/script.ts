/** Reads test scripts in the language of Prometheus's `promqltest`. */
import { parseDuration, parseSelector } from '../../src/promql/api.ts';
import type { SentSeries } from '../support/clients/messages.ts';
import { numberOf, type Query, type ResultSeries } from './client.ts';

export interface LoadedSeries extends SentSeries {
  /** Set if it has native histograms or start timestamps, which are not sent. */
  readonly unsupported?: 'native' | 'experimental' | undefined;
}

export interface ScriptedQuery extends Query {
  readonly line: number;
  /** All series since the last `clear`. Queries on the same data have the same array. */
  readonly loaded: readonly LoadedSeries[];
  /** The lines that begin with `expect`, without that word. */
  readonly expectations: readonly string[];
  readonly expected: readonly ResultSeries[];
}

const SERIES =
  /^([\w:]*\s*\{(?:"(?:[^"\\]|\\.)*"|[^"{}])*\}|[a-zA-Z_:][\w:]*(?=@st|\s))(@st)?(.*)$/;
const RANGE = /from\s+(\S+)\s+to\s+(\S+)\s+step\s+(\S+)/;
const EVAL = new RegExp(
  `^eval(?:_(\\w+))?\\s+(?:instant(?:\\s+at\\s+(\\S+))?|range\\s+${RANGE.source})\\s+(.+)$`,
);

export function parseScript(text: string): readonly ScriptedQuery[] {
  const commands: { line: number; head: string; body: string[] }[] = [];
  for (const [at, line] of text
    .split('\n')
    .map((each) => each.trim())
    .entries()) {
    if (/^(clear$|load(_with_nhcb)? |eval\w* )/.test(line))
      commands.push({ line: at + 1, head: line, body: [] });
    else if (line !== '' && !line.startsWith('#')) commands.at(-1)!.body.push(line);
  }
  let loaded: readonly LoadedSeries[] = [];
  return commands.flatMap(({ line, head, body }) => {
    if (head.startsWith('eval')) return { line, loaded, ...queryOf(head, body) };
    loaded = head === 'clear' ? [] : [...loaded, ...body.flatMap((each) => loadOf(head, each))];
    return [];
  });
}

function secondsOf(text = '0'): number {
  return (parseDuration(text) ?? Number(text) * 1000) / 1000;
}

function loadOf(head: string, line: string): readonly LoadedSeries[] {
  const {
    metric: labels,
    values,
    unsupported,
  } = seriesOf(line, 0, secondsOf(head.split(/\s+/)[1]));
  const samples = values.map(
    ([seconds, text]) =>
      [text === 'stale' ? text : numberOf(text), BigInt(Math.round(seconds * 1000))] as const,
  );
  const own = { labels, samples, unsupported };
  const { le, __name__: name = '', ...others } = labels;
  if (!head.includes('nhcb') || le === undefined) return [own];
  const native = { ...others, __name__: name.replace(/_bucket$/, '') };
  return [own, { labels: native, samples: [], unsupported: 'native' }];
}

function queryOf(head: string, body: readonly string[]) {
  const [, kind, at, from = at, to = at, step, query = ''] = EVAL.exec(head)!;
  const isExpectation = (line: string) => /^expect\s/.test(line);
  const expectations = [
    ...body.filter(isExpectation).map((line) => line.slice(6).trim()),
    ...(kind ? [kind] : []),
  ];
  const [, first = from, , interval = step] = RANGE.exec(expectations.join()) ?? [];
  const expected = body
    .filter((line) => !isExpectation(line))
    .map((line) => seriesOf(line, secondsOf(first), secondsOf(interval)))
    .filter(({ values }) => values.length > 0);
  return {
    query,
    start: secondsOf(from),
    end: secondsOf(to),
    step: secondsOf(step),
    expectations,
    expected,
  };
}

function seriesOf(line: string, start: number, step: number) {
  const [, selector = '{}', starts, rest = line] = SERIES.exec(line) ?? [];
  const matchers = /^\{\s*\}$/.test(selector) ? [] : parseSelector(selector);
  const metric = Object.fromEntries(
    matchers.flatMap(({ name, value }) => (value ? [[name, value]] : [])),
  );
  const unsupported: LoadedSeries['unsupported'] = rest.includes('{{')
    ? 'native'
    : starts
      ? 'experimental'
      : undefined;
  const texts = unsupported ? [] : (rest.replace(/#.*/, '').match(/\S+/g) ?? []).flatMap(expanded);
  const timeOf = (at: number) => Math.round((start + at * step) * 1000) / 1000;
  const values = texts.flatMap((text, at) => (text === '_' ? [] : [[timeOf(at), text] as const]));
  return { metric, values, unsupported };
}

/** `1+2x3` is 1 3 5 7, and `_x3` is three gaps. */
function expanded(item: string): readonly string[] {
  const [, first, increment = '0', times] = /^(.+?)((?<!e)[-+].+)?x(\d+)$/.exec(item) ?? [];
  if (first === undefined) return [item];
  if (first === '_') return Array(Number(times)).fill('_');
  const values = [numberOf(first)];
  while (values.length <= Number(times)) values.push(values.at(-1)! + numberOf(increment));
  return values.map(String);
}
