/** The part of the alert dialog that shows when the alert would have fired in the charted range. */
import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { ErrorMessage } from '../error-message.tsx';
import { intervalText } from '../manage/schedule-window.ts';
import { rangeLabel } from '../query/time-range.ts';
import { countText } from '../texts.ts';
import { zoneName } from '../times.ts';
import type { Episode } from './episodes.ts';
import { Labels } from './labels.tsx';
import { type Replay, type ReplayRequest, replay } from './replay.ts';

/** The numbers of alerts that are drawn, and of firings that are listed for each. */
const ALERTS_MAX = 20;
const FIRINGS_MAX = 3;

export function Preview({ request }: { request: ReplayRequest }) {
  /** A number is the progress of a preview that is being computed. */
  const outcome = useSignal<Replay | Error | number | undefined>(undefined);
  const running = useRef<AbortController | undefined>(undefined);
  const clear = () => {
    running.current?.abort();
    outcome.value = undefined;
  };
  // A preview is removed as soon as it no longer belongs to the alert in the dialog.
  const { sql, everyMs, forMs, severity } = request;
  useEffect(() => clear, [`${everyMs} ${forMs} ${severity.includes('{{')} ${sql}`]);
  const start = async () => {
    running.current = new AbortController();
    const { signal } = running.current;
    const show = (next: typeof outcome.value) => {
      if (!signal.aborted) outcome.value = next;
    };
    show(0);
    show(await replay(request, signal, show).catch((error: Error) => error));
    // After a failure, this ends the evaluations that are still running.
    if (!signal.aborted) running.current.abort();
  };
  const now = outcome.value;
  const isRunning = typeof now === 'number';
  return (
    <section class="alert-preview" aria-label="Preview">
      <div class="heading">
        <button type="button" onClick={isRunning ? clear : start}>
          {isRunning ? 'Stop' : 'Preview'}
        </button>
        {isRunning ? (
          <progress aria-label="Progress of the preview" value={now} />
        ) : (
          <span class="hint">
            {rangeLabel({ kind: 'between', ...request })} ({zoneName()})
          </span>
        )}
      </div>
      {now === undefined && (
        <p class="hint">Shows when the alert would have fired in this range.</p>
      )}
      {now instanceof Error && <ErrorMessage text={`No preview is possible. ${now.message}`} />}
      {typeof now === 'object' && 'episodes' in now && <Outcome found={now} request={request} />}
    </section>
  );
}

function Outcome({ found, request }: { found: Replay; request: ReplayRequest }) {
  const { times, stepMs, episodes, hasDuplicates } = found;
  const fired = episodes.filter(({ firedMs }) => firedMs !== undefined);
  // Alerts that have fired are listed before those that were only pending.
  const alerts = [...new Set([...fired, ...episodes].map(({ alert }) => alert))];
  const count = fired.length === 1 ? 'once' : `${countText(fired.length)} times`;
  return (
    <>
      <p role="status">
        <strong>It would {fired.length === 0 ? 'not have fired' : `have fired ${count}`}</strong> in{' '}
        {times.length} {times.length === 1 ? 'evaluation' : 'evaluations'}.
      </p>
      {stepMs > request.everyMs && (
        <p class="caution">
          The preview evaluates every {intervalText(stepMs)} instead of every{' '}
          {intervalText(request.everyMs)}. It misses what happens in between, so the alert may fire
          more or less often. Chart a shorter range to see every evaluation.
        </p>
      )}
      {hasDuplicates && (
        <p class="error">
          Several rows have the same labels, so the rule would be reported as failing. Group the
          rows so that there is one for each alert.
        </p>
      )}
      <ul>
        {alerts.slice(0, ALERTS_MAX).map((alert) => (
          <Timeline key={alert} own={episodes.filter((one) => one.alert === alert)} found={found} />
        ))}
      </ul>
      {alerts.length > ALERTS_MAX && (
        <p class="hint">and {countText(alerts.length - ALERTS_MAX)} more</p>
      )}
      <small class="hint">
        Rows count from their timestamp on, even if they arrived later. Lookup tables are read as
        they are now.
      </small>
    </>
  );
}

/** Draws the episodes of one alert as bars over the range, and lists when it has fired. */
function Timeline({ own, found: { times, stepMs } }: { own: readonly Episode[]; found: Replay }) {
  const [firstMs, endMs] = [times[0]!, times.at(-1)! + stepMs];
  const percent = (ms: number) => `${(100 * ms) / (endMs - firstMs)}%`;
  const bar = (state: string, fromMs: number, toMs: number) => (
    <i class={state} style={{ left: percent(fromMs - firstMs), width: percent(toMs - fromMs) }} />
  );
  const firings = own.flatMap(({ firedMs, endedMs }) => {
    if (firedMs === undefined) return [];
    const span = rangeLabel({ kind: 'between', fromMs: firedMs, toMs: endedMs ?? endMs });
    return endedMs === undefined ? `${span.split(' – ')[0]} until the end` : span;
  });
  const more = firings.length > FIRINGS_MAX ? ` and ${firings.length - FIRINGS_MAX} more` : '';
  return (
    <li>
      <Labels labels={JSON.parse(own[0]!.alert)} />
      <small class="hint">
        {firings.length === 0
          ? 'only pending'
          : `firing ${firings.slice(0, FIRINGS_MAX).join(', ')}${more}`}
      </small>
      <div class="timeline" aria-hidden="true">
        {own.map(({ pendingMs, firedMs, endedMs = endMs }) => (
          <>
            {bar('pending', pendingMs, firedMs ?? endedMs)}
            {firedMs !== undefined && bar('firing', firedMs, endedMs)}
          </>
        ))}
      </div>
    </li>
  );
}
