/** Summarizes each line of the chart for the README, so that it cannot pick the flattering figures. */
import { assertDefined } from '../../src/base/assert.ts';
import type { Figures } from '../lib/figures.ts';
import { median } from '../lib/machine.ts';
import { ratiosByLine } from './chart.ts';

/** The work behind each line, for readers who have not seen the page of benchmarks. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  Dashboards: 'Small dashboard queries on recent rows of 100 hosts',
  Writes: 'Live writes in four protocols',
  'Loading files': 'Loading 20 million rows from files, copying them, and updating some',
  'Random events, memory': 'Queries on 10 million web requests, just written',
  'Random events, warm': 'The same, from cached files',
  'Random events, constrained': 'The same, from files, with little memory',
  'Random metrics, memory': 'Queries on 10 million sensor readings, just written',
  'Random metrics, warm': 'The same readings, from cached files',
  'Random metrics, constrained': 'The same readings, from files, with little memory',
  'A large fleet': 'Queries on one, some or all of 200,000 meters',
  'A scan of a store 30 ms away': 'A scan of files in an object store that is 30 ms away',
  'Windows and joins': 'Window functions and `ASOF JOIN` on 12 million trades and quotes',
  'PromQL, memory': 'A PromQL dashboard of 100,000 series, just written',
  'PromQL, sealed': 'The same dashboard, from files',
  'PromQL over weeks, raw': 'A PromQL rate over weeks of raw samples',
};

export function headlines(figures: readonly Figures[]): readonly Figures[] {
  return [...ratiosByLine(figures)].map(([line, ratios]) => {
    const [work = '', peer = ''] = line.split(', against ');
    return {
      table: 'headlines',
      row: assertDefined(DESCRIPTIONS[work], `a description of ${work}`),
      cells: { peer, median: median(ratios), worst: Math.max(...ratios) },
    };
  });
}
