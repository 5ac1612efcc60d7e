/** Summarizes each line of the chart for the README, so that it cannot pick the flattering figures. */
import type { Figures } from '../lib/figures.ts';
import { median } from '../lib/machine.ts';
import { ratiosByLine } from './chart.ts';

export function headlines(figures: readonly Figures[]): readonly Figures[] {
  return [...ratiosByLine(figures)].map(([row, ratios]) => {
    return {
      table: 'headlines',
      row,
      cells: { median: median(ratios), worst: Math.max(...ratios) },
    };
  });
}
