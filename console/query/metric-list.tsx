/**
 * The searchable list of a table's metrics. It takes the place of the first chart, because metrics
 * are too many and too different for one chart, and the average of a counter says nothing.
 */
import { useSignal } from '@preact/signals';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import type { Texts } from '../server/query.ts';
import { useRows } from '../server/use-rows.ts';
import { countText } from '../texts.ts';
import { labelledDimensions, metricOf, metricsStatement } from './built.ts';
import { showMeasure } from './table-chart.ts';
import type { BuiltText } from './tabs.ts';

/** Maximum number of metrics shown. The others can be found by searching. */
const LISTED_MAX = 200;

interface Entry {
  readonly measure: string;
  /** The name in PromQL, which can differ from that of the measure. */
  readonly name: string;
  readonly type: string;
  readonly labels: string;
}

export function MetricList({ shown: { built, shape } }: { shown: BuiltText }) {
  const search = useSignal('');
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => field.current?.focus(), []);
  const described = useRows(metricsStatement(built));
  const all = useMemo(
    () => entriesOf(shape.measures, Array.isArray(described) ? described : []),
    [shape.measures, described],
  );
  const typed = search.value.trim().toLowerCase();
  const words = typed.split(' ');
  const found = all.filter(({ name, measure }) =>
    words.every((word) => `${name} ${measure}`.toLowerCase().includes(word)),
  );
  const choose = (entry: Entry | undefined) => {
    if (entry) void showMeasure(built, shape, entry.measure);
  };
  return (
    <section class="result metrics" aria-label="Metrics">
      <div class="result-bar">
        <input
          ref={field}
          type="search"
          placeholder="Find a metric"
          aria-label="Find a metric"
          onInput={({ currentTarget }) => {
            search.value = currentTarget.value;
          }}
          onKeyDown={({ key }) => {
            if (key === 'Enter') choose(found.find(({ name }) => name === typed) ?? found[0]);
          }}
        />
        <p class="status" role="status">
          {typed && `${countText(found.length)} of `}
          {countText(all.length)} metrics. Choose one to chart it.
        </p>
      </div>
      <ul>
        {found.slice(0, LISTED_MAX).map((entry) => (
          <li key={entry.measure}>
            <button type="button" class="quiet" onClick={() => choose(entry)}>
              <b>{entry.name}</b> <span class="type">{entry.type}</span>{' '}
              <span class="hint">{entry.labels}</span>
            </button>
          </li>
        ))}
        {found.length > LISTED_MAX && (
          <li class="hint">
            and {countText(found.length - LISTED_MAX)} more; search by name to find them
          </li>
        )}
      </ul>
    </section>
  );
}

/** `described` holds the rows of metricsStatement(). A measure without one is listed by its name. */
function entriesOf(measures: readonly string[], described: Texts): readonly Entry[] {
  const rows = new Map(described.toReversed().map((row) => [row[0], row]));
  return measures
    .map((measure) => {
      const row = rows.get(measure) ?? [measure];
      const metric = metricOf(row);
      const type = row[2] ?? (metric.isCounter ? 'counter' : '');
      const labels = labelledDimensions(metric).join(', ');
      return { measure, name: metric.name ?? measure, type, labels };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}
