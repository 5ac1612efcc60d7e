/**
 * Chooses the times at which a preview evaluates an alert's query, and applies FOR to the results.
 * The states and their timing are those of the server (src/jobs/alerts/alert.ts): an alert is
 * pending from the first evaluation that returns its row, fires at the first one that is at least
 * FOR later, and ends at the first one without its row.
 */

/** Each evaluation is a query on the server, so a longer range is previewed in longer steps. */
export const EVALUATIONS_MAX = 120;

export interface Evaluation {
  readonly atMs: number;
  /** One text for each row of the result, which identifies its alert. */
  readonly alerts: readonly string[];
}

/** An unbroken series of evaluations that have returned the row of one alert. */
export interface Episode {
  readonly alert: string;
  readonly pendingMs: number;
  /** Absent if the row was gone before FOR had passed. */
  firedMs?: number;
  /** Absent if the last evaluation still returned the row. */
  endedMs?: number;
}

/** Returns ascending times in the range. Their step is `everyMs` or a multiple of it. */
export function evaluationTimes(
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
  everyMs: number,
): { readonly times: readonly number[]; readonly stepMs: number } {
  const stepMs = everyMs * Math.max(1, Math.ceil((toMs - fromMs) / everyMs / EVALUATIONS_MAX));
  const times: number[] = [];
  // The steps are counted from the end, so that the newest rows are always seen.
  for (let atMs = toMs; atMs > fromMs; atMs -= stepMs) times.push(atMs);
  return { times: times.reverse(), stepMs };
}

/** Takes the evaluations in ascending order of time, and returns the episodes as they began. */
export function episodesOf(evaluations: readonly Evaluation[], forMs: number): readonly Episode[] {
  const all: Episode[] = [];
  let active = new Map<string, Episode>();
  for (const { atMs, alerts } of evaluations) {
    const present = new Map<string, Episode>();
    for (const alert of new Set(alerts)) {
      const episode = active.get(alert) ?? { alert, pendingMs: atMs };
      if (!active.has(alert)) all.push(episode);
      if (atMs - episode.pendingMs >= forMs) episode.firedMs ??= atMs;
      present.set(alert, episode);
    }
    for (const [alert, episode] of active) if (!present.has(alert)) episode.endedMs = atMs;
    active = present;
  }
  return all;
}
