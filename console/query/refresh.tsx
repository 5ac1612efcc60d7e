/** Auto-refresh: periodically reruns the statements whose results are shown. */
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { keep, kept } from '../storage.ts';

const CHOICES = [
  { ms: 0, label: 'off' },
  { ms: 5000, label: '5 s' },
  { ms: 10_000, label: '10 s' },
  { ms: 30_000, label: '30 s' },
  { ms: 60_000, label: '1 min' },
  { ms: 300_000, label: '5 min' },
] as const;

/** The interval is stored per window, so that new windows do not inherit it and load the server. */
export const refreshMs = signal<number>(kept('refresh') ?? 0);

export function isRefreshChoice(ms: unknown): ms is number {
  return CHOICES.some((choice) => choice.ms === ms);
}

interface Props {
  readonly run: () => Promise<void>;
  /** Stores the interval that has been chosen. By default, the window does. */
  readonly keepInterval?: (ms: number) => void;
}

/** Calls `run` one interval after the previous call has finished, while the page is visible. */
export function Refresh({ run, keepInterval = (ms) => keep('refresh', ms, false) }: Props) {
  const everyMs = refreshMs.value;
  useEffect(() => {
    if (everyMs === 0) return;
    let timer: ReturnType<typeof setTimeout>;
    let isActive = true;
    const wait = () => {
      timer = setTimeout(next, everyMs);
    };
    const next = async () => {
      if (!document.hidden) await run();
      if (isActive) wait();
    };
    wait();
    return () => {
      isActive = false;
      clearTimeout(timer);
    };
  }, [everyMs, run]);
  return (
    <select
      aria-label="Refresh"
      title="Rerun the statements automatically"
      onChange={({ currentTarget }) => {
        refreshMs.value = CHOICES[currentTarget.selectedIndex]?.ms ?? 0;
        keepInterval(refreshMs.value);
      }}
    >
      {CHOICES.map(({ ms, label }) => (
        <option key={ms} selected={ms === everyMs}>
          {ms === 0 ? 'Refresh: off' : `every ${label}`}
        </option>
      ))}
    </select>
  );
}
