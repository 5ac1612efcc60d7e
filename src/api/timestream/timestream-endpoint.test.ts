/** Tests how SDKs meet a server that is starting. */
import { ListDatabasesCommand, TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import { pino } from 'pino';
import { expect, it, onTestFinished } from 'vitest';
import { Callers } from '../../access/api.ts';
import { createRegistry } from '../../host/metrics/metrics.ts';
import { ApiServer } from '../../http/api-server.ts';
import { wireMetrics } from '../../http/metrics.ts';
import { isTimestreamCall, TimestreamEndpoint } from '../api.ts';

it('lets a program that was started together with the server wait for it', async () => {
  const { callerOf } = new Callers({ keys: [], accountId: '', areVerified: false });
  const timestream = new TimestreamEndpoint({
    verifier: undefined,
    callerOf,
    accountOf: () => '',
    defaultRegion: 'us-east-1',
  });
  const server = new ApiServer({
    routes: [{ when: isTimestreamCall, handler: timestream }],
    isStarting: () => !timestream.isOpen,
    connectionsMax: 100,
    logger: pino({ level: 'silent' }),
    metrics: wireMetrics(createRegistry()),
  });
  const port = await server.listen(0, '127.0.0.1');
  const client = new TimestreamWriteClient({
    endpoint: `http://127.0.0.1:${port}`,
    region: 'us-east-1',
    credentials: { accessKeyId: 'any', secretAccessKey: 'any' },
  });
  onTestFinished(async () => {
    client.destroy();
    await server.drain(AbortSignal.timeout(1));
  });
  const answer = client.send(new ListDatabasesCommand({}));
  const run = async () => '{"Databases":[{"DatabaseName":"plant"}]}';
  setTimeout(() => timestream.open([{ name: 'ListDatabases', run }]), 500);
  expect((await answer).Databases).toEqual([{ DatabaseName: 'plant' }]);
});
