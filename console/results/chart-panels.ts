/**
 * Divides a chart's lines into panels, and chooses the lines that each panel highlights.
 *
 * A percentage plotted against byte counts would look flat, so each unit gets a panel with its own
 * axis. A measure whose unit is unknown gets a panel of its own.
 */
import type { Line } from './chart-data.ts';
import { type Unit, unitOf } from './units.ts';

export const HIGHLIGHTED_MAX = 10;

export interface NamedLine extends Line {
  /** Contains only the names that distinguish the line from the others in its panel. */
  readonly label: string;
  readonly unit: Unit;
}

export interface ChartPanel {
  readonly title: string;
  /** The unit that all its lines have. */
  readonly unit: Unit;
  readonly lines: readonly NamedLine[];
}

/** The chart options that the user has set. */
export interface ChartOptions {
  readonly isStacked?: boolean;
  /** Whether all measures share one panel. */
  readonly isCombined?: boolean;
}

/** `comments` maps column names to their comments. */
export function panelsOf(
  lines: readonly Line[],
  { isStacked, isCombined }: ChartOptions,
  comments: ReadonlyMap<string, string> = new Map(),
): readonly ChartPanel[] {
  const units = new Map<string, Unit>();
  const groups = new Map<string, Line[]>();
  for (const line of lines) {
    const { measure, columnName } = line;
    if (!units.has(measure)) {
      units.set(measure, unitOf(columnName, comments.get(columnName)) ?? unitOf(measure));
    }
    // Stacking adds measures up, so those without a known unit are assumed to have the same one.
    const key = isCombined ? '' : (units.get(measure) ?? (isStacked ? '' : `\n${measure}`));
    if (!groups.get(key)?.push(line)) groups.set(key, [line]);
  }
  return [...groups.values()].map((group) => {
    const measures = [...new Set(group.map(({ measure }) => measure))];
    const [unit, ...others] = new Set(measures.map((measure) => units.get(measure)));
    const labels = labelsOf(group);
    return {
      title: measures.join(', '),
      unit: others.length === 0 ? unit : undefined,
      lines: group.map((line, at) => ({
        ...line,
        label: labels[at] ?? '',
        unit: units.get(line.measure),
      })),
    };
  });
}

/** Builds the labels, omitting every name that is not needed to distinguish the lines. */
function labelsOf(lines: readonly Line[]): readonly string[] {
  const labelled = (positions: readonly number[]) =>
    lines.map(({ names }) => positions.flatMap((at) => names[at] ?? []).join(' · ') || 'NULL');
  let positions = (lines[0]?.names ?? []).map((_, position) => position);
  for (const position of positions) {
    const rest = positions.filter((each) => each !== position);
    if (rest.length > 0 && new Set(labelled(rest)).size === lines.length) positions = rest;
  }
  return labelled(positions);
}

/** What a panel shows of its lines. */
export interface ShownLines {
  /** The lines in the legend. A line's colour is its index here. */
  readonly listed: readonly NamedLine[];
  /** The listed lines that are drawn. */
  readonly highlighted: readonly NamedLine[];
  /** The lines that are drawn in grey. */
  readonly faint: readonly NamedLine[];
}

/** Applies the search, and then the labels that the user has picked if the panel has any of them. */
export function shownLines(
  lines: readonly NamedLine[],
  search: string,
  picked: ReadonlySet<string>,
): ShownLines {
  const text = search.trim().toLowerCase();
  const found = lines.filter(({ label, measure }) =>
    [label, measure].some((name) => name.toLowerCase().includes(text)),
  );
  const chosen = found.filter(({ label }) => picked.has(label));
  const named = new Set([...outliers(found, HIGHLIGHTED_MAX), ...chosen]);
  const listed = found.filter((line) => named.has(line));
  if (chosen.length > 0) return { listed, highlighted: chosen, faint: [] };
  return { listed, highlighted: listed, faint: found.filter((line) => !named.has(line)) };
}

/**
 * Returns the `max` lines that stand out most. These rankings take turns: the highest peak, the
 * lowest trough, the largest excursion from the line's own mean, and the longest outage.
 */
function outliers<T extends Line>(lines: readonly T[], max: number): readonly T[] {
  if (lines.length <= max) return lines;
  const facts = lines.map((line) => ({ line, ...factsOf(line) }));
  const ranked = (score: (line: (typeof facts)[number]) => number) =>
    facts.toSorted((a, b) => score(b) - score(a));
  const byCoverage = ranked(({ covered }) => -covered);
  const usual = byCoverage[byCoverage.length >> 1]?.covered ?? 0;
  const rankings = [
    ranked(({ high }) => high),
    ranked(({ low }) => -low),
    ranked(({ low, mean, high }) => Math.max(high - mean, mean - low)),
    byCoverage.filter(({ line, covered }) => covered < 0.95 * usual || line.segments.length > 1),
  ];
  const chosen = new Set<T>();
  for (let turn = 0; chosen.size < max; turn++) {
    const next = rankings[turn % rankings.length]?.find(({ line }) => !chosen.has(line));
    if (next !== undefined) chosen.add(next.line);
  }
  return [...chosen];
}

/** `covered` is the time during which the line has no gap. */
function factsOf({ times, values, lows, highs, segments }: Line) {
  return {
    low: lows.reduce((a, b) => Math.min(a, b)),
    high: highs.reduce((a, b) => Math.max(a, b)),
    mean: values.reduce((a, b) => a + b) / values.length,
    covered: segments.reduce((sum, [from, until]) => sum + times[until - 1]! - times[from]!, 0),
  };
}
