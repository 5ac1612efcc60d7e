/** Passes the comparison of all systems to the published report. */
import { recordFigures, recordVersion } from '../lib/figures.ts';
import type { Comparison, Measured } from './report.ts';

const TITLES: Readonly<Record<string, string>> = {
  tessera: 'Tessera',
  'tessera, magnetic': 'sealed',
  'tessera, Arrow': 'as Arrow',
  'victoria-metrics': 'VictoriaMetrics',
  questdb: 'QuestDB',
  chdb: 'ClickHouse',
};

export function recordComparison({ tessera, peers }: Comparison): void {
  const [own] = tessera;
  const cellsOf = (all: readonly Measured[], figure: (each: Measured) => number | undefined) =>
    Object.fromEntries(
      all.filter(({ name }) => name in TITLES).map((each) => [TITLES[each.name], figure(each)]),
    );
  const systems = [own, ...peers];
  for (const { name, version } of systems) recordVersion(TITLES[name] ?? name, version);
  for (const [row, { result }] of own.queries) {
    const msOf = ({ queries }: Measured) => queries.get(row)?.result.median_ms;
    const ratio = result.median_ms / Math.min(...peers.flatMap((peer) => msOf(peer) ?? []));
    const cells = { ...cellsOf([...tessera, ...peers], msOf), ratio };
    const chart = { line: 'Dashboards, against the best peer', ratios: [ratio] };
    recordFigures({ table: 'dashboards', row, cells, chart });
  }
  const table = 'size and rate';
  const sealed = tessera.find(({ name }) => name === 'tessera, magnetic');
  const sizes = cellsOf(systems, (each) => (each === own ? sealed : each)?.bytesPerValue);
  recordFigures({ table, row: 'bytes per value on disk', cells: sizes });
  recordFigures({ table, row: 'in the WAL, until sealed', cells: { Tessera: own.bytesPerValue } });
  for (const [at, { connections }] of own.throughput.entries()) {
    const cells = cellsOf(systems, ({ throughput }) => throughput[at]?.queries_per_s);
    recordFigures({ table, row: `small queries per second, ${connections} at a time`, cells });
  }
}
