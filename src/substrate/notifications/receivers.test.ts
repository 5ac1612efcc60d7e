/** Tests which responses make a receiver give a notification up, and which make it try again. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../host/clock.ts';
import { SnsReceiver } from './sns-receiver.ts';
import { WebhookReceiver } from './webhook-receiver.ts';

const topicArn = 'arn:aws:sns:us-east-1:000000000000:runs';
const NOTIFICATION = { id: '1', topicArn, queryArn: 'arn', type: 'T', body: '{}' };
const NO_TOPIC = '<ErrorResponse><Error><Code>NotFound</Code></Error></ErrorResponse>';

async function answering(status: number, body = ''): Promise<string> {
  const server = createServer((request, response) => {
    request.resume().on('end', () => response.writeHead(status).end(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.each([
  [404, 'failed'],
  [410, 'refused'],
])('the status %i of a webhook counts as %s', async (status, kind) => {
  const url = await answering(status);
  const receiver = new WebhookReceiver({ url, key: undefined, clock: systemClock });
  expect(await receiver.send(NOTIFICATION, new AbortController().signal)).toMatchObject({ kind });
});

test.each([
  [404, NO_TOPIC, 'refused'],
  [404, '', 'failed'],
  [404, '<html><body>Not Found</body></html>', 'failed'],
  [200, '', 'failed'],
])('only SNS itself takes or refuses a notification: %i %s', async (status, body, kind) => {
  const credentials = { accessKeyId: 'any', secretAccessKey: 'any' };
  const receiver = new SnsReceiver({ endpoint: await answering(status, body), credentials });
  const delivery = await receiver.send(NOTIFICATION, new AbortController().signal);
  expect(delivery).toMatchObject({ kind });
});
