/** Fills the table `plant.log` of a server that needs no credentials. */
import { setTimeout } from 'node:timers/promises';
import { expect } from 'vitest';
import type { Tessera } from '../servers/tessera.ts';

/** Writes lines with ten values each. `timeOf` gives the time of each line in microseconds. */
export async function writeRows(
  { url }: Tessera,
  rows: { readonly from: number; readonly until: number },
  timeOf: (row: number) => number,
): Promise<void> {
  const fields = Array.from({ length: 10 }, (_, at) => `f${at}=${at}.5`).join(',');
  for (let from = rows.from; from < rows.until; from += 5000) {
    const lines = Array.from({ length: Math.min(5000, rows.until - from) }, (_, at) => {
      const row = from + at;
      return `m,host=h${row % 20} ${fields} ${timeOf(row)}`;
    });
    const target = `${url}/api/v2/write?bucket=plant/log&create=all&precision=us`;
    const write = () => fetch(target, { method: 'POST', body: lines.join('\n') });
    let response = await write();
    // A store that is briefly full asks clients to retry.
    for (let tries = 0; response.status === 503 && tries < 10; tries++) {
      await setTimeout(500);
      response = await write();
    }
    expect(response.status, await response.text()).toBe(204);
  }
}
