/** Reads the metrics of running processes. */
import type { Tessera } from './tessera.ts';

/** Sums the samples of a metric. Its name may be followed by the first labels, as in `a{b="c"`. */
export async function metricOf(
  processes: readonly Pick<Tessera, 'url'>[],
  name: string,
): Promise<number> {
  const pages = await Promise.all(
    processes.map(async ({ url }) => (await fetch(`${url}/metrics`)).text()),
  );
  return pages
    .flatMap((page) => page.split('\n'))
    .filter((line) => line.startsWith(name) && /[ {},]/.test(line.charAt(name.length)))
    .reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' ') + 1)), 0);
}
