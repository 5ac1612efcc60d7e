/** Tests that the warning of a query reaches the clients that can show it. */
import { expect, test } from 'vitest';
import { trinoCall } from '../../support/clients/trino-call.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { runCommand } from '../../support/servers/tessera.ts';

const server = sharedTessera();

/** It has enough rows for several pages. */
const SQL = `SELECT rpad(CAST(n / 10 AS varchar), 500, 'x') AS n
  FROM UNNEST(sequence(1, 5000)) AS t (n) GROUP BY n`;

test('a Trino client gets the warning', async () => {
  const { rows, warnings } = await trinoCall(server, SQL);
  expect(rows).toHaveLength(5000);
  expect(warnings).toMatchObject([{ message: expect.stringContaining("by the column 'n'") }]);
});

test('tessera query prints the warning once', async () => {
  const { code, stderr } = await runCommand(['query', SQL, '--endpoint', server.url], {
    AWS_ACCESS_KEY_ID: server.accessKeyId,
    AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
  });
  expect(code, stderr).toBe(0);
  expect(stderr.match(/^warning: GROUP BY n groups by the column 'n'/gm)).toHaveLength(1);
});
