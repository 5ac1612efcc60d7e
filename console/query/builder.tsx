/**
 * The query builder: a form that generates a statement (built.ts) for users who prefer not to write
 * SQL.
 */
import { useSignal } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { columnText, quotedName } from '../../src/query/edit/api.ts';
import { databases, tablesOf } from '../server/schema.ts';
import { useRows } from '../server/use-rows.ts';
import {
  type Built,
  type Filter,
  type How,
  isListing,
  labelledDimensions,
  MEASURES_MAX,
  promqlOf,
  type TableShape,
  textOf,
  timeFilterOf,
} from './built.ts';
import { drawTable, showBuilt, showMeasure } from './table-chart.ts';
import { builtOf, expand, tab } from './tabs.ts';

const HOWS: Readonly<Record<Exclude<How, 'rate'>, string>> = {
  avg: 'average',
  min: 'minimum',
  max: 'maximum',
  sum: 'sum',
  last: 'last value',
  count: 'count',
};
const WIDTHS: Readonly<Record<string, string>> = {
  auto: 'automatic',
  '1s': '1 s',
  '10s': '10 s',
  '1m': '1 min',
  '5m': '5 min',
  '15m': '15 min',
  '1h': '1 h',
  '1d': '1 d',
  all: 'in total',
};
/** Maximum number of tables in the dropdown. The others can be found in the schema tree. */
const TABLES_MAX = 200;
const VALUES_MAX = 200;

export function Builder() {
  const found = builtOf(tab.value);
  if (found === undefined) return null;
  const { built, shape } = found;
  const change = (next: Partial<Built>) =>
    showBuilt({ ...built, promql: undefined, ...next }, shape);
  const { by, promql, ...rest } = built;
  return (
    <form class="builder" aria-label="Query builder" onSubmit={(event) => event.preventDefault()}>
      <Table built={built} />
      {!isListing(built, shape) && (
        <>
          <Measure built={built} shape={shape} />
          <Choice
            label="Show"
            value={built.how}
            options={shape.metric?.name ? { ...HOWS, rate: 'rate per second' } : HOWS}
            choose={(how) => change({ how: how as How })}
          />
          <Choice
            label="For each"
            value={by ?? ''}
            options={{ '': '–', ...labelsOf(dimensionsOf(shape)) }}
            choose={(next) => showBuilt(next === '' ? rest : { ...rest, by: next }, shape)}
          />
          <Choice
            label="Every"
            value={built.every}
            options={WIDTHS}
            choose={(every) => change({ every, promql })}
          />
        </>
      )}
      <Filters built={built} shape={shape} choose={(filters) => change({ filters })} />
      <label class="promql">
        PromQL
        <input
          key={promqlOf(built, shape)}
          defaultValue={promqlOf(built, shape)}
          spellcheck={false}
          onChange={({ currentTarget }) => change({ promql: currentTarget.value.trim() })}
        />
      </label>
    </form>
  );
}

function dimensionsOf({ metric, dimensions }: TableShape): readonly string[] {
  return metric ? labelledDimensions(metric) : dimensions;
}

/** A long list of measures can be narrowed to those whose names have all typed words. */
function Measure({ built, shape }: { built: Built; shape: TableShape }) {
  const search = useSignal('');
  const words = search.value.toLowerCase().split(' ');
  const found = shape.measures.filter((name) =>
    words.every((word) => name.toLowerCase().includes(word)),
  );
  const isLong = shape.measures.length > MEASURES_MAX;
  const all = isLong && shape.valueColumns.length === 0 ? `first ${MEASURES_MAX}` : 'all';
  const choose = (name = '') => void showMeasure(built, shape, name || undefined);
  return (
    <>
      {isLong && (
        <label>
          Find a name
          <input
            type="search"
            onInput={({ currentTarget }) => {
              search.value = currentTarget.value;
            }}
            onKeyDown={({ key }) => key === 'Enter' && found.length > 0 && choose(found[0])}
          />
        </label>
      )}
      <Choice
        label="Measure"
        value={built.measure ?? ''}
        options={{
          '': shape.hasMetrics ? 'choose from a list' : all,
          ...labelsOf(isLong ? found : shape.measures),
          ...labelsOf(built.measure ? [built.measure] : []),
        }}
        choose={choose}
      />
    </>
  );
}

function labelsOf(names: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(names.map((name) => [name, name]));
}

function Table({ built: { database, table } }: { built: Built }) {
  const names = (databases.value ?? [])
    .flatMap((each) => (tablesOf(each) ?? []).map((name) => ({ database: each, table: name })))
    .filter((name, at) => at < TABLES_MAX || (name.database === database && name.table === table));
  const keyOf = (name: { database: string; table: string }) => `${name.database}.${name.table}`;
  return (
    <Choice
      label="Table"
      value={keyOf({ database, table })}
      options={labelsOf(names.map(keyOf))}
      choose={(next) => {
        const name = names.find((each) => keyOf(each) === next);
        if (name) void drawTable(name);
      }}
    />
  );
}

interface ChoiceProps {
  readonly label: string;
  readonly value: string;
  /** The label of each value. */
  readonly options: Readonly<Record<string, string>>;
  readonly choose: (value: string) => void;
}

function Choice({ label, value, options, choose }: ChoiceProps) {
  return (
    <label>
      {label}
      <select value={value} onChange={({ currentTarget }) => choose(currentTarget.value)}>
        {Object.entries(options).map(([each, text]) => (
          <option key={each} value={each} selected={each === value}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

interface FiltersProps {
  readonly built: Built;
  readonly shape: TableShape;
  readonly choose: (filters: readonly Filter[]) => void;
}

function Filters({ built, shape, choose }: FiltersProps) {
  const { filters } = built;
  const column = useSignal('');
  const free = dimensionsOf(shape).filter((name) => filters.every((each) => each.column !== name));
  return (
    <>
      {free.length > 0 && (
        <Choice
          label="Where"
          value={column.value}
          options={{ '': '–', ...labelsOf(free) }}
          choose={(next) => {
            column.value = next;
          }}
        />
      )}
      {column.value !== '' && (
        <Value
          key={column.value}
          built={built}
          shape={shape}
          column={column.value}
          choose={(value) => {
            const filter = { column: column.value, value };
            column.value = '';
            if (value !== '') choose([...filters, filter]);
          }}
        />
      )}
      {filters.map((filter) => (
        <button
          key={filter.column}
          type="button"
          class="chip"
          title="Remove this filter"
          onClick={() => choose(filters.filter((each) => each !== filter))}
        >
          {filter.column} = {filter.value} ×
        </button>
      ))}
    </>
  );
}

interface ValueProps {
  readonly built: Built;
  readonly shape: TableShape;
  readonly column: string;
  readonly choose: (value: string) => void;
}

/** An input that suggests the column's values within the page's time range. */
function Value({ built: { database, table, measure = '' }, shape, column, choose }: ValueProps) {
  const name = columnText(column);
  const ofMetric = shape.metric ? `AND measure_name = ${textOf(measure)}` : '';
  const sql = `SELECT DISTINCT ${name} FROM ${quotedName(database)}.${quotedName(table)}
    WHERE ${timeFilterOf(shape)} AND ${name} IS NOT NULL ${ofMetric} ORDER BY 1 LIMIT ${VALUES_MAX}`;
  // Expand the macros only once: a relative range would change the SQL on every render.
  const expanded = useMemo(() => expand(sql).sql, [sql]);
  const values = useRows(expanded);
  return (
    <label>
      equals
      <input
        list="builder-values"
        autofocus
        onChange={({ currentTarget }) => choose(currentTarget.value)}
      />
      <datalist id="builder-values">
        {Array.isArray(values) &&
          values.map(([value]) => <option key={value} value={value ?? ''} />)}
      </datalist>
    </label>
  );
}
