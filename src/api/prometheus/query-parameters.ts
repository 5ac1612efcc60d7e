/** Reads the parameters of Prometheus's HTTP API. Errors are ValidationException, in its words. */
import { validation } from '../../base/errors.ts';
import { PROMQL_LENGTH_MAX } from '../../base/limits/promql.ts';
import type { RequestHead } from '../../http/buffered-route.ts';
import {
  type Matcher,
  parseDuration,
  parseNumber,
  parseSelector,
  type Selection,
} from '../../promql/api.ts';

const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[-+]\d\d:\d\d)$/;
/** Clients send the first and the last time that Prometheus knows to mean "all time". */
const REMOTE_YEAR = /^-?\d{9}-\d\d-\d\dT/;
const TIME_MS_MAX = 2 ** 51;
/** Thanos has this parameter too. */
const RESOLUTION = 'max_source_resolution';

export class Parameters {
  readonly #all: URLSearchParams;

  /** Those of a form take precedence over those of the URL. */
  constructor(body: Uint8Array, { query, headers }: RequestHead) {
    const isForm = /^application\/x-www-form-urlencoded/i.test(headers['content-type'] ?? '');
    const form = new URLSearchParams(isForm ? new TextDecoder().decode(body) : '');
    this.#all = new URLSearchParams([...form, ...query]);
  }

  text(name: string): string {
    return this.#all.get(name) ?? '';
  }

  /** Returns the values of a parameter that may be repeated. */
  list(name: string): readonly string[] {
    return this.#all.getAll(name);
  }

  /** Names the parameter in the errors of `parse`. Without a fallback, it is required. */
  read<T>(name: string, parse: (text: string) => T, fallback?: T): T {
    const text = this.text(name);
    try {
      return text === '' && fallback !== undefined ? fallback : parse(text);
    } catch (error) {
      throw validation(`invalid parameter "${name}": ${(error as Error).message}`);
    }
  }

  timeMs(name: string, fallback?: number): number {
    return this.read(name, parseTime, fallback);
  }

  durationMs(name: string, fallback?: number): number {
    return this.read(name, parseLength, fallback);
  }

  /** Undefined if there is no limit. */
  limit(name = 'limit'): number | undefined {
    return this.read(name, parseLimit, 0) || undefined;
  }

  /** Returns the longest bin of the views that may be read, if the client has chosen one. */
  binMsMax(): number | undefined {
    const text = this.text(RESOLUTION);
    if (text === '') return undefined;
    return text === 'auto' ? Infinity : this.durationMs(RESOLUTION);
  }

  /** Returns what VictoriaMetrics's parameters add to every selector. */
  extraMatchers(): readonly Matcher[] {
    const [filter, another] = ['extra_filters[]', 'extra_filters'].flatMap((name) =>
      this.#all.getAll(name),
    );
    if (another !== undefined) throw validation('only one extra_filters[] is supported');
    const labels = this.#all.getAll('extra_label').map((text): Matcher => {
      const [, name, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
      if (name === undefined) throw validation('invalid parameter "extra_label": write name=value');
      return { name, match: '=', value: value! };
    });
    return filter === undefined ? labels : [...labels, ...parseSelector(filter)];
  }

  /** Returns one selection without matchers if there is no `match[]`. */
  selections(): readonly Selection[] {
    const texts = this.#all.getAll('match[]');
    if (texts.join('').length > PROMQL_LENGTH_MAX)
      throw validation(`the selectors have more than ${PROMQL_LENGTH_MAX} characters`);
    const times = { fromMs: this.timeMs('start', -Infinity), toMs: this.timeMs('end', Infinity) };
    const selectors =
      texts.length === 0 ? [[]] : this.read('match[]', () => texts.map(parseSelector));
    return selectors.map((matchers) => ({ matchers, ...times }));
  }
}

function parseTime(text: string): number {
  if (REMOTE_YEAR.test(text)) return text.startsWith('-') ? -TIME_MS_MAX : TIME_MS_MAX;
  const ms = RFC_3339.test(text) ? Date.parse(text) : Math.round(Number(parseNumber(text)) * 1000);
  if (Number.isFinite(ms)) return Math.max(-TIME_MS_MAX, Math.min(TIME_MS_MAX, ms));
  throw validation(`cannot parse ${JSON.stringify(text)} to a valid timestamp`);
}

function parseLength(text: string): number {
  const ms = parseDuration(text) ?? Math.round(Number(parseNumber(text)) * 1000);
  if (Math.abs(ms) <= TIME_MS_MAX) return ms;
  throw validation(`cannot parse ${JSON.stringify(text)} to a valid duration`);
}

function parseLimit(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw validation(/^-\d+$/.test(text) ? 'limit must be non-negative' : 'limit must be a number');
}
