/** Picks the figures that the README repeats. */
import type { Figures } from '../lib/figures.ts';
import { rowsOf } from './tables.ts';

const SYSTEMS = ['Tessera', 'ClickHouse', 'QuestDB', 'VictoriaMetrics'];

/** The table and the row of each headline. */
const HEADLINES = {
  'Writes through the Timestream API, thousand rows/s': ['ingest rate', 'records, 1,000 series'],
  'The same rows as line protocol': ['ingest rate', 'lines, 1,000 series'],
  'Five metrics of eight hosts over an hour, ms': ['dashboards', 'single-groupby-5-8-1'],
  'All readings of one meter among 200,000, ms': ['fleet', 'one meter'],
  'A result of tens of thousands of rows, ms': ['dashboards', 'high-cpu-all'],
  'Small queries per second': ['size and rate', 'small queries per second, 8 at a time'],
  'Bytes per value on disk': ['size and rate', 'bytes per value on disk'],
} as const;

export function headlines(figures: readonly Figures[]): readonly Figures[] {
  return Object.entries(HEADLINES).map(([row, [table, source]]) => {
    const found = rowsOf(figures, table).get(source);
    if (found === undefined) throw new Error(`the table ${table} lacks the row ${source}`);
    const cells = Object.fromEntries(SYSTEMS.map((system) => [system, found[system]]));
    return { table: 'headlines', row, cells };
  });
}
