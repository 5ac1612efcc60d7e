/**
 * Generates series with resets, gaps, staleness markers and NaN, and expressions over them.
 *
 * Two engines may differ in the last digits of a logarithm or a variance. Such functions therefore
 * occur only at the top, where no comparison or rounding can magnify the difference.
 */
import type { SentSeries } from '../support/clients/messages.ts';
import type { Query } from './client.ts';

const SPAN_SECONDS = 1800;
const LABELS = 'job instance pod le missing';
const OVER_TIME = 'avg count first last max min present sum absent';
const INEXACT =
  'acos acosh asin asinh atan atanh cosh deg exp ln log10 log2 rad sinh tanh stddev stdvar';

export class RandomMetrics {
  readonly #start: number;
  #state: number;

  /** The samples follow `start`, which is in seconds. */
  constructor(seed: number, start: number) {
    this.#state = seed;
    this.#start = start;
  }

  series(): readonly SentSeries[] {
    return ['api', 'db'].flatMap((job) =>
      ['a:1', 'b.2', 'ü3'].flatMap((instance) => {
        const of = (name: string, own: object) => ({ __name__: name, job, instance, ...own });
        const counter = (size: number) => (last: number) =>
          (this.#below(60) ? last : 0) + this.#below(size);
        const odd = () =>
          [Number.NaN, Infinity, -Infinity, 0, -0, -1][this.#below(12)] ?? this.#below(4);
        return [
          ...['x', 'y'].map((pod) => this.#series(of('hits_total', { pod }), counter(50))),
          ...['0.5', '2', '10', '+Inf'].map((le, at) =>
            this.#series(of('wait_bucket', { le }), counter(4 + 6 * at)),
          ),
          this.#series(of('level', {}), () => (this.#below(2 ** 30) - 2 ** 28) / 2 ** 24),
          this.#series(of('rule:odd', {}), odd),
        ];
      }),
    );
  }

  query(): Query {
    const start = this.#start + this.#below(SPAN_SECONDS * 2) / 2;
    const step = Number(this.#pick('0 0 7 15 60 400'));
    const depth = this.#below(4);
    const plain = () => this.#vector(depth);
    const query = this.#any(
      ...Array(12).fill(plain),
      () => this.#scalar(depth),
      () => this.#range(depth),
      () => `${this.#pick(INEXACT)}(${plain()})`,
      () => `${this.#pick('sin cos tan')}(${this.#selector()})`,
      () => `${this.#pick('deriv stddev_over_time stdvar_over_time')}(${this.#range(0)})`,
      () => `predict_linear(${this.#range(0)}, ${this.#scalar(0)})`,
      () => `-${this.#selector()} ${this.#pick('^ atan2')} ${this.#pick('2 0.5 -1 Inf 2^0.5')}`,
    );
    return { query, start, end: start + step * this.#below(12), step };
  }

  #series(labels: SentSeries['labels'], next: (last: number) => number): SentSeries {
    const samples: SentSeries['samples'][number][] = [];
    const jitterMs = this.#below(2) * 300 + 1;
    for (let at = this.#below(10) * 15, value = 0; at < SPAN_SECONDS; at += 15) {
      const event = this.#below(80);
      value = next(value);
      samples.push([
        event === 0 ? 'stale' : value,
        BigInt((this.#start + at) * 1000 + this.#below(jitterMs)),
      ]);
      if (event < 2) at += 15 * this.#below(30);
    }
    return { labels, samples };
  }

  #vector(depth: number): string {
    if (depth === 0) return this.#selector() + this.#shift();
    const v = () => this.#vector(depth - 1);
    const s = () => this.#scalar(this.#below(depth));
    const r = () => this.#range(depth - 1);
    const buckets = () =>
      this.#pick('wait_bucket|rate(wait_bucket[2m])|max by (le, job) (wait_bucket)', '|');
    const grouping = () => this.#clause('by without');
    const side = () => `group_${this.#pick('left right')} (${this.#pick('pod le ')})`;
    return this.#any(
      () => `${this.#pick('rate increase delta irate idelta changes resets')}(${r()})`,
      () => `${this.#pick(OVER_TIME)}_over_time(${r()})`,
      // Prometheus mishandles a varying parameter if the other operand is the same at every step.
      () => `quantile_over_time(${s()}, ${this.#selector()}[2m])`,
      () => `quantile ${grouping()} (${s()}, ${this.#selector()})`,
      () => `quantile_over_time(${this.#scalar(0)}, ${r()})`,
      () => `${this.#pick('sum avg min max count group')} ${grouping()} (${v()})`,
      () => `${this.#pick('sum max COUNT')}(${v()}) ${grouping()}`,
      () => `quantile ${grouping()} (${this.#scalar(0)}, ${v()})`,
      // The values of this metric have no ties.
      () =>
        `${this.#pick('topk bottomk')} ${grouping()} (${this.#pick('0 1 2 2.5 9 time()%3')}, level)`,
      () => `count_values ${grouping()} ("v", ${this.#vector(0)})`,
      // Prometheus ignores the offset of a selector with `@` if it is the argument of timestamp().
      () =>
        `${this.#pick('abs ceil floor round sgn sqrt sort absent timestamp -')}(${v()})`.replace(
          /^(timestamp\([\w:]*\{[^}]*\} @ \S+) offset \S+\)$/,
          '$1)',
        ),
      () => `${this.#pick('clamp_min clamp_max round')}(${v()}, ${s()})`,
      () => `clamp(${v()}, ${s()}, ${s()})`,
      () =>
        `${this.#pick('year month day_of_year day_of_month day_of_week days_in_month hour minute')}(${this.#pick('level*1e7 ')})`,
      () => `(${v()} ${this.#operator()} ${s()})`,
      () => `(${s()} ${this.#operator()} ${v()})`,
      () => `${v()} ${this.#operator()} ${this.#clause('on ignoring')} ${v()}`,
      () => `${v()} ${this.#operator()} on (job, instance) ${side()} ${v()}`,
      () => `${v()} ${this.#pick('and or unless')} ${this.#clause('on ignoring')} ${v()}`,
      () => `histogram_quantile(${s()}, ${buckets()})`,
      () => `histogram_fraction(${s()}, ${s()}, ${buckets()})`,
      () =>
        `label_replace(${v()}, "${this.#pick(LABELS)}", "${this.#pick('$1 $1x $n-$2 $$ ')}", "instance", "(?P<n>.)[:.](.)")`,
      () => `label_join(${v()}, "${this.#pick(LABELS)}", "-", "job", "${this.#pick(LABELS)}")`,
      () => `vector(${s()})`,
    );
  }

  #scalar(depth: number): string {
    if (depth === 0) return this.#pick('0 1 -1 0.5 .25 .75 2 0x10 1e2 1m NaN Inf');
    return this.#any(
      () => `scalar(${this.#vector(depth - 1)})`,
      () => `(time() % 8 / 8 ${this.#pick('+|*|-|> bool', '|')} ${this.#scalar(depth - 1)})`,
    );
  }

  #range(depth: number): string {
    const length = this.#pick('15s 30s 1m 1m30s 5m 100 2m*3 step()+45s');
    if (depth === 0) return `${this.#selector()}[${length}]${this.#shift()}`;
    return `(${this.#vector(depth)})[${length}:${this.#pick('10s 15s 37s ')}]${this.#shift()}`;
  }

  #selector(): string {
    const matchers =
      'job="api" job!="db" job=~"api|db" instance=~"b.*" instance=~`b\\.2|a:1` instance!~"[[:alpha:]].+" pod="" pod=~"x|" job=~"(?i)API" instance=~"üx?3" le="+Inf"';
    const own = Array.from({ length: this.#below(5) >> 1 }, () => this.#pick(matchers));
    const name = this.#pick(
      'hits_total hits_total level level level rule:odd rule:odd wait_bucket ',
    );
    return name
      ? `${name}{${own}}`
      : `{__name__=~"${this.#pick('l.* hits.*|.*:odd nothing')}",${own}}`;
  }

  #shift(): string {
    const at = this.#pick(`start() end() ${this.#start + this.#below(SPAN_SECONDS)}`);
    return (
      (this.#below(8) ? '' : ` @ ${at}`) +
      (this.#below(5) ? '' : ` offset ${this.#pick('1m -45s 7 (1m*4)')}`)
    );
  }

  #operator(): string {
    return this.#below(2)
      ? this.#pick('+ - * / %')
      : this.#pick('== != < <= > >=') + this.#pick('| bool', '|');
  }

  #clause(keywords: string): string {
    const names = LABELS.split(' ').filter(() => this.#below(2));
    return this.#below(3) ? `${this.#pick(keywords)} (${names})` : '';
  }

  #any(...makers: readonly (() => string)[]): string {
    return makers[this.#below(makers.length)]!();
  }

  #pick(options: string, separator = ' '): string {
    const all = options.split(separator);
    return all[this.#below(all.length)]!;
  }

  #below(bound: number): number {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((this.#state / 2 ** 32) * bound);
  }
}
