/**
 * Receives notifications for tests on a free local port, both as Amazon SNS (form-encoded `POST /`)
 * and as a webhook (`POST /hook`).
 */
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

export interface Received {
  readonly by: 'sns' | 'webhook';
  readonly body: string;
  readonly headers: IncomingHttpHeaders;
}

export interface NotificationReceiver {
  readonly url: string;
  readonly received: Received[];
  /** The status of the webhook's responses; `hang` never responds. */
  webhook: number | 'hang';
  /** The webhook answers 400 to a body with this text. */
  refuses?: string | undefined;
  /** Closes all connections, and accepts no new ones until `start`. */
  stop(): Promise<void>;
  start(): Promise<void>;
}

const PUBLISHED = `<PublishResponse xmlns="http://sns.amazonaws.com/doc/2010-03-31/">
  <PublishResult><MessageId>94f20ce6-13c5-43a0-9a9e-ca52d816e90b</MessageId></PublishResult>
  <ResponseMetadata><RequestId>f187a3c1-376f-11df-8963-01868b7c937a</RequestId></ResponseMetadata>
</PublishResponse>`;

export async function startNotificationReceiver(): Promise<NotificationReceiver> {
  const received: Received[] = [];
  let port = 0;
  let server: Server;
  const start = async () => {
    server = newServer();
    await new Promise<void>((done) => server.listen(port, '127.0.0.1', done));
    ({ port } = server.address() as AddressInfo);
  };
  const newServer = () =>
    createServer(async (request, response) => {
      const pieces: Buffer[] = [];
      for await (const piece of request) pieces.push(piece);
      const by = request.url === '/hook' ? 'webhook' : 'sns';
      if (by === 'webhook' && receiver.webhook === 'hang') return;
      const body = Buffer.concat(pieces).toString();
      received.push({ by, body, headers: request.headers });
      const isRefused = receiver.refuses !== undefined && body.includes(receiver.refuses);
      const status = by === 'sns' ? 200 : isRefused ? 400 : Number(receiver.webhook);
      // Clients must not follow this redirect.
      response.writeHead(status, { location: '/elsewhere' }).end(by === 'sns' ? PUBLISHED : '');
    });
  await start();
  const receiver: NotificationReceiver = {
    url: `http://127.0.0.1:${port}`,
    received,
    webhook: 204,
    start,
    async stop() {
      const closed = new Promise((done) => server.close(done));
      server.closeAllConnections();
      await closed;
    },
  };
  return receiver;
}
