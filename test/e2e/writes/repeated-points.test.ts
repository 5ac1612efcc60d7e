/** A long request is stored in several batches. Its last line for a point counts nevertheless. */
import { expect, test } from 'vitest';
import { BATCH_RECORDS_MAX } from '../../../src/base/limits/write.ts';
import { writeLines } from '../../support/clients/result-call.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

test('the last line for a point counts, although the first has to wait for a new column', async () => {
  const server = sharedTessera();
  const nowNanos = BigInt(Date.now()) * 1_000_000n;
  const others = Array.from({ length: BATCH_RECORDS_MAX }, (_, at) => {
    return `corrected,line=other,site=x v=0 ${nowNanos - BigInt(at)}`;
  });
  await writeLines(server, others);
  const lines = ['a', 'b', 'c', 'd', 'e'];
  for (const line of lines) {
    const first = `corrected,line=${line},site=x v=1,new_${line}=1 ${nowNanos}`;
    await writeLines(server, [first, ...others, `corrected,site=x,line=${line} v=2 ${nowNanos}`]);
  }
  const sql = `SELECT line, v FROM plant.corrected WHERE line <> 'other' ORDER BY 1`;
  expect(await rowsOf(server.query, sql)).toEqual(lines.map((line) => [line, '2.0']));
});
