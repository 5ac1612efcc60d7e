/**
 * Tests that a client is told why it cannot use a NATS server, in whichever order the server's words
 * and the end of the connection arrive.
 *
 *     client ──► door ──► server       the door ends the connection when the client sends its
 *                                      certificate, which the server then never judges
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import {
  type Authority,
  type KeyPair,
  newAuthority,
} from '../../../test/support/servers/certificates.ts';
import { NATS_PAYLOAD_BYTES_MIN } from '../../base/limits/substrate.ts';
import { systemClock } from '../../host/clock.ts';
import type { Certificate } from '../../host/tls/certificate.ts';
import { connectNats, type NatsSecurity } from './api.ts';

const GREETING = {
  server_id: 'x',
  proto: 1,
  headers: true,
  version: '2.10.0',
  jetstream: true,
  max_payload: NATS_PAYLOAD_BYTES_MIN,
  tls_required: true,
  tls_verify: true,
};
/** Longer than the client waits for a judgement about its certificate. */
const LATE_MS = 150;

let authority: Authority;
let stranger: Authority;
let own: KeyPair;
let directory: string;
const servers: Server[] = [];
beforeAll(async () => {
  [authority, stranger] = [await newAuthority(), await newAuthority('a stranger')];
  own = await authority.issue(['127.0.0.1']);
  // The system's own authorities take longer to read than everything here.
  directory = mkdtempSync(join(tmpdir(), 'tessera-refusals-'));
  writeFileSync(join(directory, 'authorities'), authority.cert);
  vi.stubEnv('SSL_CERT_FILE', join(directory, 'authorities'));
});
afterAll(() => {
  for (const server of servers) server.close();
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true, force: true });
});

async function listen(onSocket: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => {
    socket.on('error', () => {}); // The client may close the connection in any way.
    onSocket(socket);
  });
  servers.push(server);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A server that greets, speaks TLS, and answers the login. */
function startServer({
  greeting = {},
  shown = own,
  onLogin = (socket: Socket) => void socket.write('PONG\r\n'),
}: {
  greeting?: Partial<Record<keyof typeof GREETING | 'auth_required', boolean>>;
  shown?: KeyPair;
  onLogin?: (socket: Socket, raw: Socket) => void;
}): Promise<string> {
  const info = { ...GREETING, ...greeting };
  const ask = { requestCert: info.tls_verify, rejectUnauthorized: info.tls_verify };
  return listen((raw) => {
    const answer = (socket: Socket): void => {
      socket.on('error', () => {});
      socket.once('data', () => onLogin(socket, raw));
    };
    raw.write(`INFO ${JSON.stringify(info)}\r\n`);
    if (!info.tls_required) return answer(raw);
    const secure = createTlsServer({ ...shown, ...ask, ca: authority.cert }, answer);
    secure.on('tlsClientError', () => {});
    secure.emit('connection', raw);
  });
}

/** Ends the connection instead of handing on what the client sends after its first message. */
function startDoor(server: string, end: (client: Socket) => void): Promise<string> {
  return listen((client) => {
    const inner = connect(Number(server.split(':')[1]), '127.0.0.1');
    inner.on('error', () => {});
    inner.pipe(client, { end: false });
    client.once('data', (hello) => {
      inner.write(hello);
      client.once('data', () => {
        inner.destroy();
        end(client);
      });
    });
  });
}

/** Returns what the client is told about the servers. */
async function refusalOf(
  addresses: readonly string[],
  security: Partial<NatsSecurity> = {},
): Promise<string> {
  const connecting = connectNats({
    servers: addresses,
    name: 'test',
    security: {
      needsTls: true,
      name: undefined,
      login: { user: 'a', pass: 'b' },
      authorities: () => authority.cert,
      certificate: () => own as Certificate,
      onRefusal: () => {},
      ...security,
    },
  });
  return await connecting.then(
    async (connection) => {
      await connection.close();
      return 'connected';
    },
    (error: Error) => error.message,
  );
}

const ENDS: Record<string, (socket: Socket) => void> = {
  'ends the connection': (socket) => void socket.end(),
  'resets the connection': (socket) => void socket.resetAndDestroy(),
  'ends the connection late': (socket) => void setTimeout(() => socket.end(), LATE_MS),
  'resets the connection late': (socket) =>
    void setTimeout(() => socket.resetAndDestroy(), LATE_MS),
};
const ends = Object.entries(ENDS);

test('a server that takes the certificate and the login is used', async () => {
  const server = await startServer({ greeting: { auth_required: true } });
  expect(await refusalOf([server])).toBe('connected');
});

describe('a server that rejected the certificate', () => {
  test('is named when it says why', async () => {
    const server = await startServer({});
    const nothingToShow = {} as Certificate;
    const refusal = await refusalOf([server], { certificate: () => nothingToShow });
    expect(refusal).toMatch(/rejected the certificate in tls-cert: .*certificate required/);
    expect(refusal).toContain(`the NATS server at ${server} `);
  });

  test.concurrent.each(ends)('is named when it %s', async (_, end) => {
    const server = await startDoor(await startServer({}), end);
    expect(await refusalOf([server])).toBe(
      `the NATS server at ${server} rejected the certificate in tls-cert: ` +
        'it closed the connection without giving a reason',
    );
  });
});

describe('a server that refuses the login', () => {
  const greeting = { auth_required: true };

  test.concurrent.each(ends)('is named when it says so and then %s', async (_, end) => {
    const onLogin = (socket: Socket, raw: Socket) =>
      void socket.write("-ERR 'Authorization Violation'\r\n", () => end(raw));
    const server = await startServer({ greeting, onLogin });
    expect(await refusalOf([server])).toMatch(/ rejected nats-user and nats-password/);
  });

  test.concurrent.each(ends)('is named when it %s', async (_, end) => {
    const server = await startServer({ greeting, onLogin: (__, raw) => end(raw) });
    expect(await refusalOf([server])).toMatch(/ rejected nats-user and nats-password: it closed/);
  });

  test('is named when its acceptance of the certificate arrives late', async () => {
    const server = await startServer({ greeting, onLogin: (socket) => void socket.end() });
    const slowLink = await listen((client) => {
      const inner = connect(Number(server.split(':')[1]), '127.0.0.1');
      client.pipe(inner).on('error', () => {});
      inner.on('data', (bytes) => setTimeout(() => client.write(bytes), LATE_MS));
      inner.on('end', () => setTimeout(() => client.end(), LATE_MS));
    });
    expect(await refusalOf([slowLink])).toMatch(/ rejected nats-user and nats-password: it closed/);
  });
});

test('a server that has no room for another client is told from one that refuses it', async () => {
  const onLogin = (socket: Socket) => void socket.end("-ERR 'maximum connections exceeded'\r\n");
  const server = await startServer({ greeting: { auth_required: true }, onLogin });
  expect(await refusalOf([server])).toMatch(
    /rejected the connection: maximum connections exceeded/,
  );
});

test('a server whose certificate is not trusted is named', async () => {
  const server = await startServer({ shown: await stranger.issue(['127.0.0.1']) });
  expect(await refusalOf([server])).toMatch(
    /over TLS: its certificate is not signed by a trusted CA/,
  );
});

test('a server without TLS is named, also if it promises TLS', async () => {
  const plain = await startServer({ greeting: { tls_required: false, tls_verify: false } });
  const promising = await listen((socket) => {
    socket.write(`INFO ${JSON.stringify(GREETING)}\r\n`);
    socket.once('data', () => socket.write('HTTP/1.1 400 Bad Request\r\n\r\n'));
  });
  const refusal = await refusalOf([plain, promising]);
  expect(refusal).toContain(
    `${plain} does not support TLS, which the tls:// prefix in nats requires`,
  );
  expect(refusal).toMatch(new RegExp(`${promising} cannot be reached over TLS: .*wrong version`));
});

test('a server on which nobody listens is told from one that rejected the certificate', async () => {
  const refusing = await startDoor(await startServer({}), (socket) => socket.end());
  const closed = await listen(() => {});
  servers.at(-1)?.close();
  // The client waits for half a minute, which passes more quickly here.
  const clock = vi.spyOn(systemClock, 'elapsedMs').mockImplementation(() => performance.now() * 20);
  const refusal = await refusalOf([closed, refusing]);
  clock.mockRestore();
  expect(refusal).toContain(`${refusing} rejected the certificate in tls-cert`);
  expect(refusal).toContain(`no NATS server is responding at ${closed}`);
});
