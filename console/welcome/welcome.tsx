/** The welcome page, which offers three ways to load data. */
import { useSignal } from '@preact/signals';
import { CopyButton } from '../copy.tsx';
import { FileButton } from '../import/file-button.tsx';
import { drawTable } from '../query/table-chart.ts';
import { accessKey } from '../server/request.ts';
import { databases } from '../server/schema.ts';
import type { AccessKey } from '../server/sign.ts';
import { PROGRAMS } from './programs.ts';
import { loading, loadSampleData, SAMPLE_TABLE } from './sample-data.ts';

export function Welcome() {
  const isEmpty = databases.value?.length === 0;
  return (
    <section class="welcome" aria-label="First steps">
      <h1>{isEmpty ? 'See your data in a minute' : 'Choose a table to see its last hour'}</h1>
      <p class="hint">
        {isEmpty
          ? 'This server has no data yet. Start with one of these options.'
          : 'Tables are on the left. Or add more data:'}
      </p>
      <div class="ways">
        {!databases.value?.includes(SAMPLE_TABLE.database) && <SampleData />}
        <article>
          <h2>Import files</h2>
          <p>
            CSV, Excel, Parquet, JSON or line protocol. Drop them anywhere on this page: you can
            preview the column mapping before anything is stored.
          </p>
          <FileButton />
        </article>
        <Connect />
      </div>
      {!isEmpty && (
        <p class="hint">
          <kbd>Ctrl</kbd> <kbd>Enter</kbd> runs the statement at the cursor. <kbd>?</kbd> shows all
          keyboard shortcuts.
        </p>
      )}
    </section>
  );
}

function SampleData() {
  const state = loading.value;
  const load = () => void loadSampleData(() => void drawTable(SAMPLE_TABLE));
  return (
    <article>
      <h2>Load sample data</h2>
      <p>
        Hosts, trucks and services of the last three hours, with the names that the examples of
        Amazon Timestream use.
      </p>
      {state.kind === 'loading' ? (
        <meter min={0} max={1} value={state.share} aria-label="Rows loaded" />
      ) : (
        <button type="button" class="primary" onClick={load}>
          Load sample data
        </button>
      )}
      {state.kind === 'failed' && (
        <p class="error" role="alert">
          {state.text}
        </p>
      )}
    </article>
  );
}

/** The secret is included when copying, but is not displayed, because others may see the screen. */
function Connect() {
  const chosen = useSignal(0);
  const program = PROGRAMS[chosen.value];
  const key = accessKey.value;
  if (program === undefined || key === undefined) return null;
  const textWith = (displayedKey: AccessKey) => program.text(address(), displayedKey);
  return (
    <article>
      <h2>Connect a program</h2>
      <select
        aria-label="Kind of program"
        onChange={({ currentTarget }) => {
          chosen.value = currentTarget.selectedIndex;
        }}
      >
        {PROGRAMS.map(({ name }) => (
          <option key={name}>{name}</option>
        ))}
      </select>
      <p>{program.hint}</p>
      <pre>{textWith({ ...key, secret: '…' })}</pre>
      <CopyButton label="Copy" title="Copy, including the secret key" text={() => textWith(key)} />
    </article>
  );
}

/** Returns the API's URL, which is the directory of the page. */
function address(): string {
  return new URL('.', location.href).href.replace(/\/$/, '');
}
