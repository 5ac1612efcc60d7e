/** Writes nanoseconds since 1970 as `2026-12-18 08:00:00.5`, in UTC. */

const DAY_SECONDS = 86_400;

/** Neighbouring rows often have the same time, and nearly always the same date. */
const last = { nanos: 0n, text: '1970-01-01 00:00:00', day: Number.NaN, date: '' };

export function timeText(nanos: bigint): string {
  if (nanos !== last.nanos) last.text = newTimeText(nanos);
  last.nanos = nanos;
  return last.text;
}

function newTimeText(nanos: bigint): string {
  const remainder = Number(nanos % 1_000_000_000n);
  const fraction = remainder < 0 ? remainder + 1e9 : remainder;
  const seconds = Number(nanos / 1_000_000_000n) - (remainder < 0 ? 1 : 0);
  const day = Math.floor(seconds / DAY_SECONDS);
  if (day !== last.day) {
    const date = new Date(day * DAY_SECONDS * 1000);
    if (Number.isNaN(date.getTime())) return String(nanos);
    last.date = date.toISOString().split('T')[0]!;
    last.day = day;
  }
  const clock = seconds - day * DAY_SECONDS;
  const whole = `${last.date} ${pairOf(clock / 3600)}:${pairOf(clock / 60)}:${pairOf(clock)}`;
  return fraction === 0
    ? whole
    : `${whole}.${String(fraction).padStart(9, '0').replace(/0+$/, '')}`;
}

const PAIRS = Array.from({ length: 60 }, (_, value) => String(value).padStart(2, '0'));

function pairOf(units: number): string {
  return PAIRS[Math.floor(units) % 60]!;
}
