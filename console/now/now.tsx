/** The live status page: writes, queries, memory, disk and running queries. */
import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { type FactColumn, FactTable } from '../fact-table.tsx';
import type { Texts } from '../server/query.ts';
import { call, readPage } from '../server/request.ts';
import { useRows } from '../server/use-rows.ts';
import { bytesText, countText, msText } from '../texts.ts';
import { serverTimeText } from '../times.ts';
import { Memory } from './memory.tsx';
import { meanMsOf, type Reading, rateOf, readMetrics, valueAt } from './metrics.ts';
import { Rejections } from './rejections.tsx';

const EVERY_MS = 2000;
const FINDINGS_EVERY_MS = 10_000;
/** The number of scrapes that a sparkline shows, which covers five minutes. */
const READINGS_MAX = 150;
/** A sparkline fills its width after half a minute. */
const READINGS_MIN = 15;

interface Finding {
  readonly text: string;
  readonly advice: string;
}

const readings = signal<readonly Reading[]>([]);

interface Figure {
  readonly label: string;
  readonly value: (now: Reading, before: Reading | undefined) => number;
  readonly text: (value: number) => string;
  /** The value's upper limit. If set, a meter is shown instead of a sparkline. */
  readonly whole?: (now: Reading) => number;
}

/** The counters of rejected records, one per reason. */
const REJECTED = ['limit', 'partition_key', 'time', 'type_conflict', 'version'].map(
  (kind) => `tessera_ingest_records_total{outcome="rejected_${kind}"}`,
);

const perSecond = (value: number) => `${countText(value)} /s`;

const FIGURES: readonly Figure[] = [
  {
    label: 'Rows written',
    value: (now, before) => rateOf(now, before, 'tessera_memory_rows_written_total'),
    text: perSecond,
  },
  {
    label: 'Records rejected',
    value: (now, before) => REJECTED.reduce((sum, name) => sum + rateOf(now, before, name), 0),
    text: perSecond,
  },
  {
    label: 'Queries',
    value: (now, before) => rateOf(now, before, 'tessera_query_statements_total'),
    text: perSecond,
  },
  {
    label: 'Mean query time',
    value: (now, before) => meanMsOf(now, before, 'tessera_query_duration_seconds'),
    text: msText,
  },
  {
    label: 'Memory store',
    value: (now) => valueAt(now, 'tessera_memory_used_bytes'),
    text: bytesText,
    whole: (now) => valueAt(now, 'tessera_memory_limit_bytes'),
  },
  {
    label: 'Rows in memory',
    value: (now) => valueAt(now, 'tessera_memory_rows'),
    text: countText,
  },
  {
    label: 'Magnetic store',
    value: (now) => valueAt(now, 'tessera_magnetic_bytes'),
    text: bytesText,
  },
  {
    label: 'Free on disk',
    value: (now) => valueAt(now, 'tessera_disk_free_bytes'),
    text: bytesText,
  },
  {
    label: 'CPU',
    value: (now, before) => 100 * rateOf(now, before, 'tessera_process_cpu_seconds_total'),
    text: (percent) => `${percent.toFixed(0)} % of a core`,
  },
];

export function Now() {
  useEffect(() => {
    const read = async () => {
      const text = await readPage('metrics').catch(() => undefined);
      if (text === undefined) return;
      readings.value = [...readings.value, readMetrics(text, Date.now())].slice(-READINGS_MAX);
    };
    void read();
    const timer = setInterval(read, EVERY_MS);
    return () => clearInterval(timer);
  }, []);
  const now = readings.value.at(-1);
  return (
    <main class="page">
      <h1>Now</h1>
      <Findings />
      <div class="cards">
        {now && FIGURES.map((figure) => <Card key={figure.label} figure={figure} now={now} />)}
      </div>
      <Rejections />
      <Members />
      <Backup />
      <RunningQueries />
      {now && <Memory now={now} />}
    </main>
  );
}

function Card({ figure, now }: { figure: Figure; now: Reading }) {
  const { label, value, text, whole } = figure;
  const all = readings.value;
  const values = all.map((reading, at) => value(reading, all[at - 1])).slice(1);
  const latest = value(now, all.at(-2));
  const full = whole?.(now);
  return (
    <section class="card">
      <h2>{label}</h2>
      <strong>{text(latest)}</strong>
      {full === undefined ? (
        <Sparkline values={values} />
      ) : (
        <p class="hint">
          <meter min={0} max={full} value={latest} aria-label={label} /> of {text(full)}
        </p>
      )}
    </section>
  );
}

function Sparkline({ values }: { values: readonly number[] }) {
  const max = Math.max(...values, 1e-9);
  const slots = Math.max(values.length, READINGS_MIN);
  const points = values.map((value, at) => {
    const x = ((slots - values.length + at) / (slots - 1)) * 200;
    return `${x.toFixed(1)},${(31 - (value / max) * 30).toFixed(1)}`;
  });
  return (
    <svg viewBox="0 0 200 32" preserveAspectRatio="none" aria-hidden="true">
      <polyline points={points.join(' ')} />
    </svg>
  );
}

/** Lists the server's health problems, as `tessera doctor` reports them. */
function Findings() {
  const found = useSignal<readonly Finding[]>([]);
  useEffect(() => {
    const read = async () => {
      // A server that is not ready responds with 503 and gives the reasons in the body.
      const page = await readPage('ready', 503).catch(() => '{}');
      found.value = (JSON.parse(page) as { findings?: readonly Finding[] }).findings ?? [];
    };
    void read();
    const timer = setInterval(read, FINDINGS_EVERY_MS);
    return () => clearInterval(timer);
  }, [found]);
  if (found.value.length === 0) return null;
  return (
    <ul class="findings">
      {found.value.map(({ text, advice }) => (
        <li key={text}>
          <strong class="error">{text}</strong> {advice}
        </li>
      ))}
    </ul>
  );
}

type ResultRow = Texts[number];

const MEMBER_COLUMNS: readonly FactColumn<ResultRow>[] = [
  { head: 'Zone', cell: ([, zone]) => zone },
  { head: 'Member', kind: 'name', cell: ([name]) => name },
  { head: 'Role', cell: ([, , , , , , , role]) => role },
  { head: 'Address', cell: ([, , address]) => address },
  {
    head: 'State',
    cell: ([, , , state]) => <span class={state === 'silent' ? 'error' : ''}>{state}</span>,
  },
  { head: 'Shards', kind: 'number', cell: ([, , , , shards]) => shards },
  {
    head: 'Last seen',
    cell: ([, , , , , seen]) => seen && serverTimeText(seen).slice(0, 19),
  },
  { head: 'Version', cell: ([, , , , , , version]) => version },
];

/** A backup lag above this threshold is highlighted as an error. */
const BEHIND_MS_MAX = 60_000;

const BACKUP_COLUMNS: readonly FactColumn<ResultRow>[] = [
  { head: 'Target', kind: 'name', cell: ([target]) => target },
  { head: 'Restorable from', cell: ([, from]) => from && serverTimeText(from).slice(0, 19) },
  { head: 'Last change', cell: ([, , last]) => last && serverTimeText(last).slice(0, 19) },
  {
    head: 'Lag',
    kind: 'number',
    cell: ([, , , ms]) => (
      <span class={Number(ms) > BEHIND_MS_MAX ? 'error' : ''}>
        {Math.round(Number(ms) / 1000)} s
      </span>
    ),
  },
  { head: 'Size', kind: 'number', cell: ([, , , , bytes]) => bytes && bytesText(Number(bytes)) },
  { head: 'Last verified', cell: ([, , , , , at]) => at && serverTimeText(at).slice(0, 19) },
];

const QUERY_COLUMNS: readonly FactColumn<ResultRow>[] = [
  { head: 'Statement', kind: 'name', cell: ([, , , , , , statement]) => <code>{statement}</code> },
  { head: 'Client', cell: ([, , , , , , , client]) => client },
  { head: 'State', cell: ([, state]) => state },
  { head: 'Duration', kind: 'number', cell: ([, , , ms]) => msText(Number(ms)) },
  { head: 'Rows', kind: 'number', cell: ([, , , , count]) => countText(Number(count)) },
  { head: 'Scanned', kind: 'number', cell: ([, , , , , bytes]) => bytesText(Number(bytes)) },
];

/** Lists the members of a cluster by zone. Renders nothing for a single server. */
function Members() {
  const rows = useRows('SHOW MEMBERS', EVERY_MS);
  if (!Array.isArray(rows) || rows.length < 2) return null;
  const byZone = rows.toSorted(([, a], [, b]) => String(a).localeCompare(String(b)));
  return (
    <>
      <h2>Members</h2>
      <FactTable rows={byZone} keyOf={([name]) => `${name}`} columns={MEMBER_COLUMNS} />
    </>
  );
}

/** Shows what can be restored, and why the backup is failing. It is hidden without a backup. */
function Backup() {
  const rows = useRows('SHOW BACKUPS', EVERY_MS);
  if (!Array.isArray(rows) || rows.length === 0) return null;
  const error = rows[0]?.[8];
  return (
    <>
      <h2>Backup</h2>
      <FactTable rows={rows} keyOf={([target]) => `${target}`} columns={BACKUP_COLUMNS} />
      {error && <p class="error">{error}</p>}
    </>
  );
}

function RunningQueries() {
  const stopped = useSignal(0);
  const all = useRows('SHOW QUERIES', EVERY_MS, stopped.value);
  // Hide the queries that this page runs itself.
  const rows = (Array.isArray(all) ? all : []).filter(
    ([, , , , , , statement]) => !/^SHOW (QUERIES|MEMBERS|BACKUPS)$/.test(`${statement}`),
  );
  const stop = async (QueryId: string | null | undefined) => {
    await call('CancelQuery', { QueryId }).catch(() => {});
    stopped.value += 1;
  };
  return (
    <>
      <h2>Running queries</h2>
      {rows.length === 0 && <p class="hint">No query is running.</p>}
      {rows.length > 0 && (
        <FactTable
          rows={rows}
          keyOf={([id]) => `${id}`}
          columns={[
            ...QUERY_COLUMNS,
            {
              head: '',
              kind: 'actions',
              cell: ([id]) => (
                <button type="button" class="stop" onClick={() => stop(id)}>
                  Stop
                </button>
              ),
            },
          ]}
        />
      )}
    </>
  );
}
