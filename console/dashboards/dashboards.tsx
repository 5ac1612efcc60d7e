/**
 * The dashboards page. A dashboard is a set of pinned results with a common time range, zone and
 * refresh interval, and a shareable URL.
 */

import { signal, useSignal } from '@preact/signals';
import { useCallback, useEffect, useLayoutEffect } from 'preact/hooks';
import { CopyButton } from '../copy.tsx';
import { ErrorMessage } from '../error-message.tsx';
import { RangePicker } from '../query/range-picker.tsx';
import { Refresh } from '../query/refresh.tsx';
import { timeRange } from '../query/tabs.ts';
import type { TimeRange } from '../query/time-range.ts';
import { deleteView, readSavedViews, savedViews, viewsOf } from '../saved/saved-views.ts';
import { isDenied } from '../server/request.ts';
import { zoneName } from '../times.ts';
import {
  boardByName,
  changeBoard,
  type Panel,
  type Settings,
  shownSettings,
  showSettings,
} from './board.ts';
import { PanelView } from './panel.tsx';

const selectedName = signal(nameInAddress());
addEventListener('hashchange', () => {
  selectedName.value = nameInAddress();
});

function nameInAddress(): string | undefined {
  const [, name] = /^#dashboards=(.+)$/.exec(location.hash) ?? [];
  return name && decodeURIComponent(name);
}

function addressOf(name: string): string {
  return `#dashboards=${encodeURIComponent(name)}`;
}

export function Dashboards() {
  const errorText = useSignal('');
  const attempt = (action: Promise<void>) => {
    errorText.value = '';
    action.catch((error: Error) => {
      errorText.value = error.message;
    });
  };
  useEffect(() => attempt(readSavedViews()), []);
  const all = viewsOf('DASHBOARD').map(({ Name }) => Name);
  const name = selectedName.value ?? all[0];
  return (
    <main class="page dashboards">
      <header class="heading">
        <h1>Dashboards</h1>
        <nav aria-label="Dashboards">
          {all.map((each) => (
            <a key={each} href={addressOf(each)} aria-current={each === name ? 'page' : undefined}>
              {each}
            </a>
          ))}
        </nav>
      </header>
      <ErrorMessage text={errorText.value} />
      {savedViews.value && name === undefined && (
        <p class="hint">
          No dashboards yet. Chart a table or run a query, then click Pin above the result.
        </p>
      )}
      {savedViews.value && name !== undefined && <Board key={name} name={name} attempt={attempt} />}
    </main>
  );
}

/** Identifies a panel by its content, because another user may have moved it in the meantime. */
function keyOf({ title, text }: Panel): string {
  return `${title}\n${text}`;
}

interface BoardProps {
  readonly name: string;
  /** Shows an error message if the action fails. */
  readonly attempt: (action: Promise<void>) => void;
}

/** Sets the page's time range and keeps an undo stack of zooms. */
function useRange() {
  /** The ranges before each zoom. */
  const before = useSignal<readonly TimeRange[]>([]);
  const choose = useCallback((range: TimeRange) => {
    before.value = [];
    timeRange.value = range;
  }, []);
  const zoom = useCallback((fromMs: number, toMs: number) => {
    before.value = [...before.value, timeRange.value];
    timeRange.value = { kind: 'between', fromMs, toMs };
  }, []);
  const goBack = useCallback(() => {
    timeRange.value = before.value.at(-1) ?? timeRange.value;
    before.value = before.value.slice(0, -1);
  }, []);
  return { choose, zoom, back: before.value.length > 0 ? goBack : undefined };
}

/**
 * Shows the dashboard's settings, and returns whether they are in effect. The user's own zone and
 * refresh interval come back afterwards, but the range stays for the editor.
 */
function useSettings(name: string): boolean {
  const isShown = useSignal(false);
  const { range, zone, refreshMs } = boardByName(name);
  useLayoutEffect(() => {
    const { range: _, ...own } = shownSettings();
    isShown.value = true;
    return () => showSettings(own);
  }, []);
  // Each one follows the stored dashboard by itself, so that a change of another keeps a zoom.
  useLayoutEffect(() => showSettings({ range }), [JSON.stringify(range)]);
  useLayoutEffect(() => showSettings({ zone }), [zone]);
  useLayoutEffect(() => showSettings({ refreshMs }), [refreshMs]);
  return isShown.value;
}

function Board({ name, attempt }: BoardProps) {
  const version = useSignal(0);
  const { panels } = boardByName(name);
  const change = (next: (panels: readonly Panel[]) => readonly Panel[]) =>
    attempt(changeBoard(name, (board) => ({ ...board, panels: next(board.panels) })));
  // A user who may not change the dashboard can still look at it in another way.
  const store = (settings: Settings) =>
    attempt(
      changeBoard(name, (board) => ({ ...board, ...settings })).catch((error) => {
        if (!isDenied(error)) throw error;
      }),
    );
  const isShown = useSettings(name);
  const again = useCallback(async () => {
    version.value += 1;
  }, []);
  const { choose, zoom, back } = useRange();
  const remove = () => {
    if (!confirm(`Delete the dashboard ${name} for all users?`)) return;
    attempt(
      deleteView('DASHBOARD', name).then(() => {
        location.hash = 'dashboards';
      }),
    );
  };
  return (
    <>
      <div class="toolbar">
        <RangePicker
          choose={(range) => {
            choose(range);
            store({ range });
          }}
          keepZone={(zone) => store({ zone: zoneName(zone) })}
        />
        <Refresh run={again} keepInterval={(refreshMs) => store({ refreshMs })} />
        <span class="gap" />
        <CopyButton
          label="Copy link"
          title="Link to this dashboard"
          text={() => location.origin + location.pathname + addressOf(name)}
        />
        <button type="button" class="quiet stop" onClick={remove}>
          Delete
        </button>
      </div>
      <div class="panels">
        {(isShown ? panels : []).map((panel) => (
          <PanelView
            key={keyOf(panel)}
            panel={panel}
            version={version.value}
            onZoom={zoom}
            onBack={back}
            onChange={(next) =>
              change((all) => {
                const at = all.findIndex((each) => keyOf(each) === keyOf(panel));
                // Another user may have removed the panel since this page was loaded.
                return at === -1 ? all : next(all, at);
              })
            }
          />
        ))}
      </div>
      {panels.length === 0 && <p class="hint">This dashboard has no charts yet.</p>}
    </>
  );
}
