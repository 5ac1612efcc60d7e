/** The query page, which lays out the schema tree, the editor and the result. */
import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { CopyButton } from '../copy.tsx';
import { later } from '../later.tsx';
import { closePopup, popup, togglePopup } from '../popup.ts';
import { ResultPanel } from '../results/panel.tsx';
import { SchemaTree } from '../schema/tree.tsx';
import { databases, firstTable } from '../server/schema.ts';
import { msText, rowsText } from '../texts.ts';
import { minuteText } from '../times.ts';
import { isListing } from './built.ts';
import { linkToTab } from './link.ts';
import { history, type PastStatement } from './past.ts';
import { chooseRange, RangePicker } from './range-picker.tsx';
import { Refresh } from './refresh.tsx';
import { drawTable } from './table-chart.ts';
import {
  activeTab,
  builtOf,
  chosenTable,
  closeTab,
  isUntouched,
  openTab,
  openText,
  runAgain,
  runAll,
  stopRuns,
  tab,
  tabs,
  titleOf,
} from './tabs.ts';

const Builder = later(async () => (await import('./builder.tsx')).Builder);
const Editor = later(async () => (await import('./editor.tsx')).Editor);
const MetricList = later(async () => (await import('./metric-list.tsx')).MetricList);
const SavedQueries = later(async () => (await import('../saved/saved-queries.tsx')).SavedQueries);
const Welcome = later(async () => (await import('../welcome/welcome.tsx')).Welcome);

/** Whether the user has opened the editor even though there is no data yet. */
const wantsEditor = signal(false);

export function Workspace() {
  useEffect(() => {
    // If Esc has closed something else, that handler has called preventDefault().
    const onKey = ({ key, defaultPrevented, target }: KeyboardEvent) => {
      if (key !== 'Escape' || defaultPrevented) return;
      if (!(target as Element).closest('dialog, input')) stopRuns();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);
  const isUnused = databases.value?.length === 0 && isUntouched(tab.value);
  return (
    <div class="workspace">
      <SchemaTree />
      {isUnused && !wantsEditor.value ? (
        <main>
          <Welcome />
          <button
            type="button"
            class="quiet"
            onClick={() => {
              wantsEditor.value = true;
            }}
          >
            Or write SQL
          </button>
        </main>
      ) : (
        <main>
          <Tabs />
          <Toolbar />
          {builtOf(tab.value) && <Builder />}
          <Editor />
          <Outcome />
        </main>
      )}
    </div>
  );
}

/** The area below the editor: a result, the metrics to choose from, or the first steps. */
function Outcome() {
  if (tab.value.runs.value.length > 0) return <ResultPanel />;
  const shown = builtOf(tab.value);
  if (shown && isListing(shown.built, shown.shape))
    return <MetricList key={shown.text} shown={shown} />;
  return <Welcome />;
}

function Tabs() {
  return (
    <div class="tabs" role="tablist" aria-label="Queries">
      {tabs.value.map(({ id, text }, at) => (
        <div key={id} class="tab" data-active={at === activeTab.value}>
          <button
            type="button"
            role="tab"
            aria-selected={at === activeTab.value}
            onClick={() => {
              activeTab.value = at;
            }}
          >
            {titleOf(text.value)}
          </button>
          <button type="button" class="quiet" aria-label="Close" onClick={() => closeTab(at)}>
            ×
          </button>
        </div>
      ))}
      <button type="button" class="quiet" aria-label="New query" onClick={() => openTab()}>
        +
      </button>
    </div>
  );
}

const POPUPS = [
  { name: 'saved', label: 'Saved' },
  { name: 'history', label: 'History' },
] as const;

function Toolbar() {
  return (
    <div class="toolbar">
      <button type="button" class="primary" title="Ctrl+Shift+Enter" onClick={() => runAll()}>
        Run
      </button>
      <RangePicker choose={chooseRange} />
      <Refresh run={runAgain} />
      {builtOf(tab.value) === undefined && <Build />}
      <span class="gap" />
      {POPUPS.map(({ name, label }) => (
        <button
          key={name}
          type="button"
          class="quiet"
          aria-expanded={popup.value === name}
          onClick={() => togglePopup(name)}
        >
          {label}
        </button>
      ))}
      <CopyButton label="Copy link" title="Link to this query" text={linkToTab} />
      {popup.value === 'saved' && <SavedQueries />}
      {popup.value === 'history' && <History />}
    </div>
  );
}

function outcomeText({ state, tookMs, rows }: NonNullable<PastStatement['outcome']>): string {
  const isWhole = state === 'done' || state === 'full';
  return isWhole ? `${rowsText(rows)}, ${msText(tookMs)}` : `${state}, ${msText(tookMs)}`;
}

/** The button that opens the query builder. */
function Build() {
  const name = chosenTable.value ?? firstTable();
  if (name?.table === undefined) return null;
  const { database, table } = name;
  return (
    <button
      type="button"
      title="Build a query without writing SQL"
      onClick={() => void drawTable({ database, table })}
    >
      Build a query
    </button>
  );
}

function History() {
  const search = useSignal('');
  const found = history.value.filter(({ text }) =>
    text.toLowerCase().includes(search.value.toLowerCase()),
  );
  return (
    <div class="popup history">
      <input
        type="search"
        placeholder="Find a statement"
        aria-label="Find a statement"
        autofocus
        onInput={({ currentTarget }) => {
          search.value = currentTarget.value;
        }}
      />
      <ul>
        {found.map(({ text, atMs, outcome }) => (
          <li key={atMs + text}>
            <button
              type="button"
              class="quiet"
              onClick={() => {
                openText(text);
                closePopup();
              }}
            >
              <time>{minuteText(atMs)}</time>
              <span class={`outcome ${outcome?.state === 'failed' ? 'error' : ''}`}>
                {outcome && outcomeText(outcome)}
              </span>
              <code>{text}</code>
            </button>
          </li>
        ))}
        {found.length === 0 && <li class="hint">No statement was found.</li>}
      </ul>
    </div>
  );
}
