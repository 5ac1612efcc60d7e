/** The page that shows the active alerts, the history of their changes, and the rules. */
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { quotedName } from '../../src/base/text/sql-quotes.ts';
import { ErrorMessage } from '../error-message.tsx';
import { type FactColumn, FactTable, type FactTableProps } from '../fact-table.tsx';
import { type Action, ActionForm } from '../manage/action-form.tsx';
import { openText } from '../query/tabs.ts';
import type { Texts } from '../server/query.ts';
import { useRows } from '../server/use-rows.ts';
import { countText } from '../texts.ts';
import { secondText, zoneName } from '../times.ts';
import { created } from './created.ts';
import { Labels } from './labels.tsx';
import { CHANGES_MAX, type Change, useAlertStates } from './read-alerts.ts';

/** Rules are read less often than alerts, because their definitions are long and rarely change. */
const RULES_EVERY_MS = 30_000;
/** Maximum number of rows in each list. The search field finds the others. */
const LISTED_MAX = 100;

interface Rule {
  readonly database: string;
  readonly name: string;
  readonly isAlert: boolean;
  readonly every: string;
  readonly isPaused: boolean;
  readonly definition: string;
}

export function Alerts() {
  const version = useSignal(0);
  const action = useSignal<Action | undefined>(undefined);
  const rows = useRows('SHOW ALERTS', RULES_EVERY_MS, version.value);
  useEffect(
    () => () => {
      created.value = undefined;
    },
    [],
  );
  const rules = rows instanceof Error ? undefined : rows?.map(ruleOf);
  const act = (next: Action | undefined) => {
    action.value = next;
  };
  return (
    <main class="page alerts">
      <h1>Alerts</h1>
      {created.value && (
        <p class="note" role="status">
          <strong>{created.value.name}</strong> was created. {created.value.note}
        </p>
      )}
      {rows === undefined && <p class="hint">Reading …</p>}
      {rows instanceof Error && (
        <ErrorMessage text={`The rules could not be read. ${rows.message}`} />
      )}
      {rules?.length === 0 && <NoRules />}
      {rules && rules.length > 0 && <Lists rules={rules} version={version.value} act={act} />}
      {action.value && (
        <ActionForm
          action={action.value}
          close={(isDone) => {
            act(undefined);
            if (!isDone) return;
            created.value = undefined;
            version.value += 1;
          }}
        />
      )}
    </main>
  );
}

function ruleOf([database, name, kind, every, paused, , , definition]: Texts[number]): Rule {
  return {
    database: database ?? '',
    name: name ?? '',
    isAlert: kind === 'alert',
    every: every ?? '',
    isPaused: paused === 'true',
    definition: definition ?? '',
  };
}

function NoRules() {
  return (
    <>
      <p>
        There are no alerts yet. An alert sends a message when a value is above or below a limit, or
        when a device falls silent.
      </p>
      <p>
        To create one, chart a table on the <a href="#query">query page</a>, and click{' '}
        <em>Alert</em> above the chart.
      </p>
      <p class="hint">
        You see the alerts of a database only if you may read its table alert_history.
      </p>
    </>
  );
}

interface ListsProps {
  readonly rules: readonly Rule[];
  readonly version: number;
  readonly act: (action: Action) => void;
}

function Lists({ rules, version, act }: ListsProps) {
  const text = useSignal('');
  const search = text.value.trim().toLowerCase();
  const databases = new Set(rules.map(({ database }) => database));
  const states = useAlertStates([...databases], search, version);
  const { active = [], history = [], errors = [] } = states ?? {};
  const matches = (...texts: string[]) => texts.join(' ').toLowerCase().includes(search);
  const found = active.filter(({ database, rule, severity, message, labels }) =>
    matches(`${database}.${rule}`, severity, message, ...labels.flat()),
  );
  const failing = found.filter(({ problem }) => problem);
  const alerts = found.filter(({ problem }) => !problem);
  const firing = alerts.filter(({ state }) => state === 'firing').length;
  const noMatch = search === '' ? undefined : 'Nothing matches the search.';
  // Nothing may suggest that all is well while the state of some alerts is unknown.
  const unknown = states === undefined ? 'Reading …' : errors.length > 0 ? '' : undefined;
  return (
    <>
      <div class="heading">
        <input
          type="search"
          placeholder="Find a rule or label"
          aria-label="Find a rule or label"
          value={text.value}
          onInput={({ currentTarget }) => {
            text.value = currentTarget.value;
          }}
        />
        <span class="hint">Times in {zoneName()}</span>
      </div>
      {errors.map((error) => (
        <ErrorMessage key={error} text={error} />
      ))}
      {failing.length > 0 && (
        <div class="failing-rules">
          <List title="Failing rules" rows={failing} keyOf={keyOf} columns={FAILING_COLUMNS} />
        </div>
      )}
      <List
        title="Active"
        summary={`${countText(firing)} firing, ${countText(alerts.length - firing)} pending`}
        empty={unknown ?? noMatch ?? 'Nothing is firing or pending.'}
        rows={alerts}
        keyOf={keyOf}
        columns={ACTIVE_COLUMNS}
      />
      <List
        title="Rules"
        empty={noMatch}
        rows={rules.filter(({ database, name }) => matches(`${database}.${name}`))}
        keyOf={({ database, name }) => `${database}\n${name}`}
        columns={ruleColumns(active, act)}
      />
      <List
        title="History"
        summary={history.length < CHANGES_MAX ? '' : `the latest ${CHANGES_MAX} changes`}
        empty={unknown ?? noMatch ?? 'No alert has changed its state yet.'}
        rows={history}
        keyOf={keyOf}
        columns={HISTORY_COLUMNS}
      />
    </>
  );
}

interface ListProps<Row> extends FactTableProps<Row> {
  readonly title: string;
  /** `summary` is shown beside the title if there are rows, and `empty` below it if there are none. */
  readonly summary?: string;
  readonly empty?: string | undefined;
}

function List<Row>({ title, summary, empty, rows, ...table }: ListProps<Row>) {
  return (
    <section aria-label={title}>
      <header class="heading">
        <h2>{title}</h2>
        {rows.length > 0 && <span class="hint">{summary}</span>}
      </header>
      {rows.length === 0 ? (
        <p class="hint">{empty}</p>
      ) : (
        <FactTable rows={rows.slice(0, LISTED_MAX)} {...table} />
      )}
      {rows.length > LISTED_MAX && (
        <p class="hint">and {countText(rows.length - LISTED_MAX)} more; search to find them</p>
      )}
    </section>
  );
}

function keyOf({ key }: Change): string {
  return key;
}

function State({ state }: { state: string }) {
  return (
    <span class="state" data-state={state}>
      {state}
    </span>
  );
}

type Column = FactColumn<Change>;

const RULE: Column = {
  head: 'Rule',
  kind: 'name',
  cell: ({ database, rule }) => `${database}.${rule}`,
};
const STATE: Column = {
  head: 'State',
  cell: ({ state, problem }) => <State state={problem && state === 'firing' ? problem : state} />,
};
const MESSAGE: Column = { head: 'Message', kind: 'text', cell: ({ message }) => message };
const LABELS: Column = {
  head: 'Labels',
  kind: 'text',
  cell: ({ labels }) => <Labels labels={labels} />,
};
const SINCE: Column = { head: 'Since', cell: ({ changedMs }) => secondText(changedMs) };

const FAILING_COLUMNS = [STATE, RULE, MESSAGE, SINCE];
const ACTIVE_COLUMNS: readonly Column[] = [
  STATE,
  RULE,
  MESSAGE,
  LABELS,
  { head: 'Severity', cell: ({ severity }) => severity },
  SINCE,
];
const HISTORY_COLUMNS: readonly Column[] = [
  { ...SINCE, head: 'Time' },
  STATE,
  RULE,
  MESSAGE,
  LABELS,
  { head: 'Notification', cell: (change) => <Deliveries change={change} /> },
];

/** Destinations are told only when an alert fires and when it resolves. */
function Deliveries({ change: { state, deliveries } }: { change: Change }) {
  if (state !== 'firing' && state !== 'resolved') return <>–</>;
  if (deliveries.length === 0) return <span class="hint">no destination</span>;
  return (
    <>
      {deliveries.map(({ destination, isDelivered }) => (
        <div key={destination} class={isDelivered ? undefined : 'error'}>
          {isDelivered ? 'delivered' : 'not delivered'} to {destination}
        </div>
      ))}
    </>
  );
}

function ruleColumns(
  active: readonly Change[],
  act: (action: Action) => void,
): readonly FactColumn<Rule>[] {
  const stateOf = ({ database, name, isPaused }: Rule) => {
    if (isPaused) return 'paused';
    const own = active.filter((alert) => alert.rule === name && alert.database === database);
    // Firing alerts are sorted before pending ones.
    return own.find(({ problem }) => problem)?.problem ?? own[0]?.state ?? 'enabled';
  };
  return [
    { head: 'Rule', kind: 'name', cell: ({ database, name }) => `${database}.${name}` },
    { head: 'Kind', cell: ({ isAlert }) => (isAlert ? 'alert' : 'recording rule') },
    { head: 'Every', cell: ({ every }) => every },
    { head: 'State', cell: (rule) => <State state={stateOf(rule)} /> },
    {
      head: '',
      kind: 'actions',
      cell: (rule) => (
        <>
          <button
            type="button"
            title="Open the definition in the editor"
            onClick={() => edit(rule)}
          >
            Edit
          </button>
          <button type="button" onClick={() => act(switchRule(rule))}>
            {rule.isPaused ? 'Resume' : 'Pause'}
          </button>
          <button type="button" class="stop" onClick={() => act(dropRule(rule))}>
            Drop
          </button>
        </>
      ),
    },
  ];
}

/** The definition begins with CREATE OR REPLACE, so running it saves the changes. */
function edit({ definition }: Rule): void {
  openText(definition);
  location.hash = 'query';
}

/** Returns the words that name a rule in a statement, such as `ALERT "plant"."too_warm"`. */
function ruleText({ database, name, isAlert }: Rule): string {
  return `${isAlert ? 'ALERT' : 'RECORDING RULE'} ${quotedName(database)}.${quotedName(name)}`;
}

function switchRule(rule: Rule): Action {
  const verb = rule.isPaused ? 'Resume' : 'Pause';
  return {
    service: 'query',
    operation: 'Query',
    title: `${verb} ${rule.name}?`,
    verb,
    fields: rule.isAlert && !rule.isPaused && <p>Its firing alerts are resolved.</p>,
    input: () => ({ QueryString: `ALTER ${ruleText(rule)} ${verb.toUpperCase()}` }),
  };
}

function dropRule(rule: Rule): Action {
  return {
    service: 'query',
    operation: 'Query',
    title: `Drop ${rule.name}?`,
    verb: 'Drop',
    isDangerous: true,
    fields: (
      <p>
        {rule.isAlert
          ? 'Its firing alerts are resolved, and its history is kept.'
          : 'The rows that it has written are kept.'}
      </p>
    ),
    input: () => ({ QueryString: `DROP ${ruleText(rule)}` }),
  };
}
