/** The layout around all pages: the top bar, navigation and global keyboard shortcuts. */
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { tableInAddress } from './details/address.ts';
import { droppedFiles, fileIndex } from './import/dropped-file.ts';
import { Keys } from './keys.tsx';
import { isOutdated, later } from './later.tsx';
import { Workspace } from './query/workspace.tsx';
import { accessKey, call, isReachable } from './server/request.ts';
import { session, signOut } from './session.ts';
import { SignIn } from './sign-in.tsx';
import { nextTheme, theme } from './theme.ts';

const ImportDialog = later(async () => (await import('./import/import.tsx')).ImportDialog);
const Alerts = later(async () => (await import('./alerts/alerts.tsx')).Alerts);
const Dashboards = later(async () => (await import('./dashboards/dashboards.tsx')).Dashboards);
const Details = later(async () => (await import('./details/details.tsx')).Details);
const Manage = later(async () => (await import('./manage/manage.tsx')).Manage);
const Now = later(async () => (await import('./now/now.tsx')).Now);
const Tiles = later(async () => (await import('./tiles/tiles.tsx')).Tiles);

const MENU = [
  { name: 'query', label: 'Query', page: Workspace },
  { name: 'dashboards', label: 'Dashboards', page: Dashboards },
  { name: 'alerts', label: 'Alerts', page: Alerts },
  { name: 'now', label: 'Now', page: Now },
  { name: 'tables', label: 'Tables', page: Manage },
] as const;

/** The tile map is opened from a table's page, so the menu counts it as a part of Tables. */
const PAGES = [...MENU, { name: 'tiles', page: Tiles }] as const;

/** How often an unreachable server is probed. */
const POLL_MS = 2000;

const page = signal(pageInAddress());
/** The table whose details page the URL refers to. */
const currentTable = signal(tableInAddress(location.hash));
const areShortcutsOpen = signal(false);

addEventListener('hashchange', () => {
  page.value = pageInAddress();
  currentTable.value = tableInAddress(location.hash);
});

function pageInAddress(): string {
  const [name = ''] = location.hash.slice(1).split('=');
  return PAGES.some((one) => one.name === name) ? name : PAGES[0].name;
}

export function Shell() {
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const isTyping = (event.target as Element).closest('input, textarea, [contenteditable]');
      if (event.key === '?' && !isTyping) areShortcutsOpen.value = true;
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);
  // This matches the static bar that the page shows before any script runs.
  if (session.value === 'opening') {
    return (
      <>
        <header class="top">
          <strong class="brand">Tessera</strong>
        </header>
        <Trouble />
      </>
    );
  }
  if (session.value === 'signed-out') return <SignIn />;
  const { page: Page } = PAGES.find(({ name }) => name === page.value) ?? PAGES[0];
  return (
    <>
      <Bar />
      <Trouble />
      {page.value === 'tables' && currentTable.value ? (
        <Details name={currentTable.value} />
      ) : (
        <Page />
      )}
      {droppedFiles.value && <ImportDialog key={fileIndex.value} files={droppedFiles.value} />}
      {areShortcutsOpen.value && (
        <Keys
          close={() => {
            areShortcutsOpen.value = false;
          }}
        />
      )}
    </>
  );
}

/** Shows a banner if the server is unreachable or has been upgraded. */
function Trouble() {
  const isSilent = !isReachable.value;
  useEffect(() => {
    // openSession() has its own retry loop.
    if (!isSilent || session.value === 'opening') return;
    const poll = () => void call('ListDatabases', { MaxResults: 1 }).catch(() => {});
    const timer = setInterval(poll, POLL_MS);
    return () => clearInterval(timer);
  }, [isSilent]);
  return (
    <>
      {isSilent && (
        <p class="unreachable" role="alert">
          The server is not responding.
        </p>
      )}
      {isOutdated.value && (
        <p class="unreachable" role="alert">
          The server was updated since this page was opened.{' '}
          <button type="button" onClick={() => location.reload()}>
            Reload
          </button>
        </p>
      )}
    </>
  );
}

function Bar() {
  const current = page.value === 'tiles' ? 'tables' : page.value;
  return (
    <header class="top">
      <strong class="brand">Tessera</strong>
      <nav aria-label="Pages">
        {MENU.map(({ name, label }) => (
          <a key={name} href={`#${name}`} aria-current={name === current ? 'page' : undefined}>
            {label}
          </a>
        ))}
      </nav>
      <span class="gap" />
      <button type="button" class="quiet" onClick={nextTheme} title="Colour theme">
        {{ system: '◐', light: '☀', dark: '☾' }[theme.value]}
        <span class="hidden">Theme: {theme.value}</span>
      </button>
      <button
        type="button"
        class="quiet"
        title="Keyboard shortcuts"
        onClick={() => {
          areShortcutsOpen.value = true;
        }}
      >
        ?
      </button>
      {accessKey.value?.id !== 'any' && (
        <button type="button" class="quiet" title={accessKey.value?.id} onClick={signOut}>
          Sign out
        </button>
      )}
    </header>
  );
}
