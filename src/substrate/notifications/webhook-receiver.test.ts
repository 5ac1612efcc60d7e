/** Webhooks over HTTPS; what is sent otherwise is seen in test/e2e/jobs/notifications.test.ts. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { type Authority, newAuthority } from '../../../test/support/servers/certificates.ts';
import { systemClock } from '../../host/clock.ts';
import { WebhookReceiver } from './webhook-receiver.ts';

const directory = mkdtempSync(join(tmpdir(), 'tessera-webhook-'));
const NOTIFICATION = { id: '1', topicArn: 'none', queryArn: 'arn', type: 'T', body: '{"ö":1}' };
let authority: Authority;
let server: Server;
let url: string;
const bodies: string[] = [];

beforeAll(async () => {
  authority = await newAuthority();
  server = createServer(await authority.issue(['127.0.0.1']), async (request, response) => {
    const pieces: Buffer[] = [];
    for await (const piece of request) pieces.push(piece);
    bodies.push(Buffer.concat(pieces).toString());
    // The answer never ends.
    response.writeHead(202).write('thanks');
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
});
afterAll(() => {
  vi.unstubAllEnvs();
  server.close();
  server.closeAllConnections();
  rmSync(directory, { recursive: true });
});

function send() {
  const receiver = new WebhookReceiver({ url, key: undefined, clock: systemClock });
  return receiver.send(NOTIFICATION, AbortSignal.timeout(10_000));
}

test('a certificate counts if the system trusts its authority', async () => {
  await expect(send()).rejects.toThrow(/certificate/);
  expect(bodies).toEqual([]);
  const file = join(directory, 'ca.crt');
  writeFileSync(file, authority.cert);
  vi.stubEnv('AWS_CA_BUNDLE', file);
  expect(await send()).toEqual({ kind: 'taken' });
  expect(bodies).toEqual([NOTIFICATION.body]);
});
