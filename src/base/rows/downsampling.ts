/**
 * The rows of a downsampled view. Each bin of a series keeps its first and its last sample, and a
 * row stands for all samples since the previous row:
 *
 *     samples   5   7   9   1   4          row   value  samples  min  max  sum  resets
 *     rows      ▲               ▲          first     5        1    5    5    5       0
 *                                          last      4        4    1    9   21       9
 *
 * `resets` adds up the values from which the series has fallen, which a counter has lost. A raw
 * sample is thus a row that stands for itself, and a window can contain both kinds.
 */
export const DOWNSAMPLED_FIELDS = ['value', 'samples', 'min', 'max', 'sum', 'resets'] as const;

export type DownsampledField = (typeof DOWNSAMPLED_FIELDS)[number];

/** The prefix keeps the columns apart from labels. */
export function downsampledColumn(field: DownsampledField): string {
  return `$${field}`;
}

/** Like the windows of PromQL, a bin includes its end and not its start. */
export const BIN_ORIGIN_MS = 1;

export interface DownsampledSeries {
  /** Names and values in turn. */
  readonly labels: readonly string[];
  /** For each row, its time in milliseconds and then its fields. */
  readonly cells: Float64Array;
}

export const DOWNSAMPLED_ROW_CELLS = 1 + DOWNSAMPLED_FIELDS.length;
