/** The picker for the time range of $__timeFilter. */

import { useSignal } from '@preact/signals';
import { ErrorMessage } from '../error-message.tsx';
import { closePopup, popup, togglePopup } from '../popup.ts';
import { keep } from '../storage.ts';
import { minuteText, parseDateTime, zone, zoneName } from '../times.ts';
import { runAll, runTexts, tab, timeRange } from './tabs.ts';
import {
  AHEAD_PRESETS,
  aheadLabel,
  boundsOf,
  LAST_HOUR,
  PRESETS,
  rangeLabel,
  type TimeRange,
} from './time-range.ts';

/** Sets the time range, and reruns the displayed statements if they use macros. */
export function chooseRange(range: TimeRange): void {
  timeRange.value = range;
  const { text, runs, activeRun } = tab.value;
  const texts = runs.value.map((run) => run.text);
  if (!texts.some((one) => one.includes('$__'))) return;
  // If the statements have been edited, they cannot be located in the text, so run all of it.
  if (texts.every((one) => text.value.includes(one))) runTexts(texts, activeRun.value);
  else runAll();
}

interface Props {
  readonly choose: (range: TimeRange) => void;
  /** Stores the zone that has been chosen. By default, the browser does. */
  readonly keepZone?: (zone: string) => void;
}

export function RangePicker({ choose, keepZone = (chosen) => keep('zone', chosen) }: Props) {
  const isOpen = popup.value === 'range';
  const chooseOnce = (range: TimeRange) => {
    closePopup();
    choose(range);
  };
  return (
    <div class="range">
      <button
        type="button"
        aria-expanded={isOpen}
        title="The time range that $__timeFilter expands to"
        onClick={() => togglePopup('range')}
      >
        {rangeLabel(timeRange.value)} <span aria-hidden="true">▾</span>
      </button>
      {isOpen && <Choices choose={chooseOnce} keepZone={keepZone} />}
    </div>
  );
}

function Choices({ choose, keepZone }: Required<Props>) {
  const errorText = useSignal('');
  const { fromMs, toMs } = boundsOf(timeRange.value, Date.now());
  // The past and the future of a relative range are chosen separately, and each keeps the other.
  const relative: TimeRange = timeRange.value.kind === 'last' ? timeRange.value : LAST_HOUR;
  const { aheadMs = 0 } = relative;
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const [from, to] = ['from', 'to'].map((name) => parseDateTime(String(fields.get(name))));
    if (from === undefined || to === undefined)
      errorText.value = 'Enter times as 2026-01-31 09:30.';
    else if (from >= to) errorText.value = 'The start must be before the end.';
    else choose({ kind: 'between', fromMs: from, toMs: to });
  };
  return (
    <div class="popup range-choices">
      <ul>
        {PRESETS.map(({ ms, label }) => (
          <li key={ms}>
            <button type="button" class="quiet" onClick={() => choose({ ...relative, ms })}>
              {label}
            </button>
          </li>
        ))}
      </ul>
      <form onSubmit={submit}>
        <label>
          From
          <input name="from" defaultValue={minuteText(fromMs)} />
        </label>
        <label>
          To
          <input name="to" defaultValue={minuteText(toMs)} />
        </label>
        <ErrorMessage text={errorText.value} />
        <button type="submit">Apply</button>
        <label>
          Future
          <select
            onChange={({ currentTarget }) =>
              choose({ ...relative, aheadMs: Number(currentTarget.value) })
            }
          >
            {[...new Set([...AHEAD_PRESETS, aheadMs])].map((ms) => (
              <option key={ms} value={ms} selected={ms === aheadMs}>
                {ms === 0 ? 'none' : aheadLabel(ms)}
              </option>
            ))}
          </select>
        </label>
        <label>
          Time zone
          <select
            onChange={({ currentTarget }) => {
              zone.value = currentTarget.value;
              keepZone(zone.value);
            }}
          >
            {[...new Set(['utc', 'local', zone.value])].map((each) => (
              <option key={each} value={each} selected={each === zone.value}>
                {each === 'local' ? `local: ${zoneName(each)}` : zoneName(each)}
              </option>
            ))}
          </select>
        </label>
      </form>
      <p class="hint">
        Write <code>$__timeFilter</code> in a query, as in Grafana, to use this range.
      </p>
    </div>
  );
}
