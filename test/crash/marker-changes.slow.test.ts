/** A statement changes samples and their markers together, wherever the server crashes. */
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { expect, onTestFinished, test } from 'vitest';
import { matrixOf, promqlClient } from '../promql/client.ts';
import { startTessera } from '../support/servers/tessera.ts';

const COMPATIBLE = ['--compatible-with', '0.5.0'];

test.each([
  ['one commit removes samples and markers', [], [], 'a', '1'],
  ['for 0.5.0, a retry makes the second commit', COMPATIBLE, ['NaN'], 'a', '1'],
  ['for 0.5.0, a new statement makes the second commit', COMPATIBLE, ['NaN'], 'b', '0'],
])('%s', async (_, args, afterCrash, token, rows) => {
  let server = await startTessera({ args: [...args, '--crash-at', 'change: recorded'] });
  onTestFinished(() => server.dispose());
  const nowMs = BigInt(Date.now());
  const samples = [
    [1, nowMs - 2000n],
    [Number.NaN, nowMs - 1000n],
  ] as const;
  await promqlClient(server, 'metrics').write([{ labels: { __name__: 'x', user: 'a' }, samples }]);
  const QueryString = "DELETE FROM metrics.prometheus WHERE user = 'a'";
  const remove = (letter: string) =>
    server.query.send(new QueryCommand({ QueryString, ClientToken: letter.repeat(32) }));
  const left = async () => {
    const response = await promqlClient(server, 'metrics').call('query', { query: 'x[1h]' });
    return matrixOf(response).flatMap(({ values }) => values.map(([, value]) => value));
  };

  await expect(remove('a')).rejects.toThrow();
  expect(await server.ended()).toBe('SIGKILL');
  server = await startTessera({ dataDir: server.dataDir, args });
  expect(await left()).toEqual(afterCrash);

  expect((await remove(token)).Rows).toEqual([{ Data: [{ ScalarValue: rows }] }]);
  expect(await left()).toEqual([]);
});
