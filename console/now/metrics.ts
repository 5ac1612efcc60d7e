/** Parses the server's metrics (Prometheus text format) and computes rates between two scrapes. */
export interface Reading {
  readonly atMs: number;
  /** Maps a metric name to its sum over all labels, and a name with labels to that sample. */
  readonly values: ReadonlyMap<string, number>;
}

const SAMPLE = /^([a-zA-Z_:][\w:]*)(\{[^}]*\})? (\S+)$/;

export function readMetrics(text: string, atMs: number): Reading {
  const values = new Map<string, number>();
  for (const line of text.split('\n')) {
    const [, name, labels, number] = SAMPLE.exec(line) ?? [];
    if (name === undefined) continue;
    const value = Number(number);
    values.set(name, (values.get(name) ?? 0) + value);
    if (labels !== undefined) values.set(name + labels, value);
  }
  return { atMs, values };
}

export function valueAt({ values }: Reading, name: string): number {
  return values.get(name) ?? 0;
}

/** Returns a counter's per-second rate, or 0 if a server restart has reset the counter. */
export function rateOf(now: Reading, before: Reading | undefined, name: string): number {
  if (before === undefined || now.atMs <= before.atMs) return 0;
  const growth = valueAt(now, name) - valueAt(before, name);
  return Math.max(0, growth) / ((now.atMs - before.atMs) / 1000);
}

/** Returns the mean duration in milliseconds that a histogram observed between two scrapes. */
export function meanMsOf(now: Reading, before: Reading | undefined, name: string): number {
  const count = rateOf(now, before, `${name}_count`);
  return count === 0 ? 0 : (rateOf(now, before, `${name}_sum`) / count) * 1000;
}
