/**
 * Connections to NATS servers with TLS, client certificates and users. An unusable server is
 * reported immediately, with the reason.
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { CreateDatabaseCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { findNatsServer, spawnNats, waitForNats } from '../../src/cli/cluster/nats-server.ts';
import { freePorts } from '../../src/cli/processes/free-ports.ts';
import { systemClock } from '../../src/host/clock.ts';
import { nodeDisk } from '../../src/host/files/node-disk.ts';
import { systemRandom } from '../../src/host/random.ts';
import { systemTimers } from '../../src/host/timers.ts';
import { type Certificate, certificateOf } from '../../src/host/tls/certificate.ts';
import {
  connectNats,
  type NatsConnection,
  type NatsSecurity,
} from '../../src/substrate/nats/api.ts';
import { durabilityWarnings } from '../../src/substrate/nats/durability-warnings.ts';
import { ServerTrust } from '../../src/substrate/nats/server-trust.ts';
import { openS3Objects } from '../../src/substrate/objects/api.ts';
import { type Authority, newAuthority } from '../support/servers/certificates.ts';
import { type CommonParts, startCommonParts } from '../support/servers/cluster.ts';
import type { Tessera } from '../support/servers/tessera.ts';

const LOGIN = { user: 'tessera', pass: 'correct horse' };
const USERS = `authorization { user: ${LOGIN.user}, password: "${LOGIN.pass}" }`;

let directory: string;
let authority: Authority;
let stranger: Authority;
let own: Certificate;
let strange: Certificate;
const servers: ChildProcess[] = [];

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'tessera-nats-security-'));
  [authority, stranger] = [await newAuthority(), await newAuthority('a stranger')];
  [own, strange] = [await certificateBy(authority), await certificateBy(stranger)];
});
afterAll(() => {
  for (const server of servers) server.kill('SIGKILL');
  rmSync(directory, { recursive: true, force: true });
});

async function certificateBy(signer: Authority, ...hosts: string[]): Promise<Certificate> {
  const { cert, key } = await signer.issue(hosts.length > 0 ? hosts : ['member.example.com']);
  return certificateOf([cert, key], { certFile: 'cert', keyFile: 'key' });
}

/**
 * Returns the configuration block that enables TLS on a server and requires client certificates.
 */
function tls({ cert, key }: Certificate, { cert: ca }: Authority): string {
  const files = Object.entries({ cert_file: cert, key_file: key, ca_file: ca }).map(
    ([name, text]) => {
      const path = join(mkdtempSync(join(directory, 'tls-')), name);
      writeFileSync(path, text);
      return `${name}: ${JSON.stringify(path)}`;
    },
  );
  return `tls { ${files.join(', ')}, verify: true, timeout: 5 }`;
}

interface NatsServer {
  readonly address: string;
  /** The address of its monitoring endpoint. */
  readonly monitor: string;
  /** Restarts the server with different settings. */
  restart(settings: string): Promise<void>;
}

async function startServer(settings: string, monitoring = 'http'): Promise<NatsServer> {
  const [client, monitor] = (await freePorts(2)) as [number, number];
  const home = mkdtempSync(join(directory, 'nats-'));
  const configuration = join(home, 'nats.conf');
  const start = async (more: string) => {
    const text = `
      listen: "127.0.0.1:${client}"
      ${monitoring}: "127.0.0.1:${monitor}"
      max_payload: 8MB
      jetstream { store_dir: ${JSON.stringify(home)} }
    `;
    writeFileSync(configuration, text + more);
    const server = spawnNats(findNatsServer()!, configuration, 'pipe');
    server.stderr?.resume();
    servers.push(server);
    if (monitoring === 'http') {
      expect(await waitForNats(server, { client, monitor, cluster: 0 }, '/varz')).toBe(true);
    }
    return server;
  };
  let running = await start(settings);
  return {
    address: `127.0.0.1:${client}`,
    monitor: `http://127.0.0.1:${monitor}`,
    async restart(more) {
      running.kill('SIGKILL');
      await once(running, 'close');
      running = await start(more);
    },
  };
}

async function connectTo(
  { address }: NatsServer,
  security: Partial<NatsSecurity> = {},
): Promise<NatsConnection> {
  return await connectNats({
    servers: [address],
    name: 'test',
    security: {
      needsTls: true,
      authorities: () => authority.cert,
      certificate: () => own,
      name: undefined,
      login: LOGIN,
      onRefusal: () => {},
      ...security,
    },
  });
}

describe('a NATS server with TLS and users', () => {
  let server: NatsServer;
  beforeAll(async () => {
    const certificate = await certificateBy(authority, '127.0.0.1');
    server = await startServer(`${tls(certificate, authority)}\n${USERS}`);
  });

  it.each([true, false])('accepts a member with its certificate and password', async (needsTls) => {
    const connection = await connectTo(server, { needsTls });
    await connection.flush();
    expect(connection.info).toMatchObject({ tls_required: true, auth_required: true });
    await connection.close();
  });

  it.each([
    ['without its authority', { authorities: () => '' }, /over TLS: .* not signed by a trusted CA/],
    [
      'without a certificate',
      { certificate: () => undefined },
      /requires a client certificate; set tls/,
    ],
    [
      'with a strange one',
      { certificate: () => strange },
      /rejected the certificate in tls-cert: /,
    ],
    ['with a wrong password', { login: { ...LOGIN, pass: 'x' } }, /rejected nats-user and/],
    ['with a token', { login: { token: 'x' } }, /rejected nats-password, which is sent as a token/],
    ['without a login', { login: {} }, /requires authentication; set nats-user and nats-password/],
  ])('is unusable %s, which is reported immediately', async (_, security, sentence) => {
    // While the clock stands still, a client that waits for its deadline never gives up.
    const clock = vi.spyOn(systemClock, 'elapsedMs').mockReturnValue(systemClock.elapsedMs());
    onTestFinished(() => clock.mockRestore());
    const refusal = await connectTo(server, security).catch((error: Error) => error.message);
    expect(refusal).toMatch(sentence);
    expect(refusal).toContain(`the NATS server at ${server.address} `);
  });
});

it('a NATS server may have a certificate for the name that all members share', async () => {
  const certificate = await certificateBy(authority, 'tessera.example.com');
  const server = await startServer(tls(certificate, authority));
  await expect(connectTo(server)).rejects.toThrow(
    'its certificate is for DNS:tessera.example.com, and not for 127.0.0.1',
  );
  const connection = await connectTo(server, { name: 'tessera.example.com' });
  await connection.close();
});

it('a NATS server is used without TLS and after enabling it, unless nats has tls://', async () => {
  const server = await startServer('');
  await expect(connectTo(server)).rejects.toThrow(
    'does not support TLS, which the tls:// prefix in nats requires',
  );
  const connection = await connectTo(server, { needsTls: false });
  await server.restart(tls(await certificateBy(authority, '127.0.0.1'), authority));
  await expect.poll(() => connection.info?.tls_required).toBe(true);
  await connection.close();
});

it('renewed certificates apply to the next connection, and failures are logged until then', async () => {
  const server = await startServer(tls(await certificateBy(authority, '127.0.0.1'), authority));
  let [trusted, shown] = [authority, own];
  const refusals: string[] = [];
  const connection = await connectTo(server, {
    authorities: () => trusted.cert,
    certificate: () => shown,
    onRefusal: (refusal) => refusals.push(refusal),
  });
  await server.restart(tls(await certificateBy(stranger, '127.0.0.1'), stranger));
  await expect.poll(() => refusals[0]).toMatch(/not signed by a trusted CA/);
  trusted = stranger;
  await expect.poll(() => refusals.at(-1)).toMatch(/rejected the certificate in tls-cert/);
  shown = strange;
  await expect.poll(() => connection.rtt().catch(() => undefined)).toBeGreaterThan(0);
  await connection.close();
});

it('the monitoring endpoint of a NATS server is found with and without TLS', async () => {
  const settings = tls(await certificateBy(authority, '127.0.0.1'), authority);
  const servers = [await startServer(settings), await startServer(settings, 'https')];
  for (const server of servers) await (await connectTo(server)).close();
  const names = ['127.0.0.1'];
  const trust = new ServerTrust({
    authorities: () => authority.cert,
    certificate: () => own,
    names,
  });
  const monitors = servers.map(({ monitor }) => monitor);
  const doubts = await durabilityWarnings(monitors, { server_name: 'x', version: '9.0.0' }, trust);
  expect(doubts).toHaveLength(2);
  expect(doubts.join()).not.toContain('nothing answers');
});

describe('a cluster whose NATS servers have TLS and users', () => {
  /** An address of this machine that belongs to this test. */
  const host = `127.1.${(process.pid >> 8) & 255}.${(process.pid & 127) + 1}`;
  const doors: Server[] = [];
  let parts: CommonParts;
  let settings: readonly string[];
  let all: readonly string[];
  let member: Tessera;

  /** Exposes a local port on this address too, and returns the new address. */
  async function open(target: string): Promise<string> {
    const door = createServer((near) => {
      pipeline(near, connect(Number(new URL(target).port), '127.0.0.1'), near, () => {});
    }).listen(0, host);
    doors.push(door);
    await once(door, 'listening');
    return `${host}:${(door.address() as AddressInfo).port}`;
  }

  beforeAll(async () => {
    const certificate = await certificateBy(authority, '127.0.0.1', host);
    const natsSettings = `${tls(certificate, authority)}\n${USERS}`;
    parts = await startCommonParts({ authority: authority.cert, natsSettings });
    const { addresses } = parts.nats;
    const file = (name: string, text: string) => {
      writeFileSync(join(directory, name), text);
      return join(directory, name);
    };
    settings = [
      '--nats',
      `tls://${await open(`http://${addresses[0]}`)}`,
      '--nats-user',
      LOGIN.user,
      '--tls-cert',
      file('crt', certificate.cert),
      '--tls-key',
      file('key', certificate.key),
      '--tls-ca',
      file('ca', authority.cert),
    ];
    all = [...settings, '--nats-password', LOGIN.pass];
  });
  afterAll(async () => {
    await parts?.dispose();
    for (const door of doors) door.close();
  });

  it('does not start a member with a wrong password, and does not print the password', async () => {
    const start = parts.startProcess('b', 'b', [...settings, '--nats-password', 'wrong horse']);
    const message = await start.then(String, String);
    expect(message).toMatch(/\ntessera: the NATS server at \S+ rejected nats-user and .*\n/);
    expect(message).not.toContain('horse');
  });

  it('is not initialized over the objects of an older cluster unless requested', async () => {
    const { endpoint, credentials } = parts.s3;
    const objects = await openS3Objects({
      access: { endpoint, region: 'us-east-1', credentials },
      bucket: 'tessera',
      prefix: 'cell',
      disk: nodeDisk,
      random: systemRandom,
      timers: systemTimers,
    });
    const key = 'tiles/1/000000000000000000000000.parquet';
    await objects.putIfAbsent(key, new TextEncoder().encode('rows'));
    for (let start = 0; start < 2; start++) {
      await expect(parts.startProcess('member-a', 'a', all)).rejects.toThrow(
        /tessera: the metadata log is empty, but there are objects, such as .* --accept-loss /,
      );
    }
    member = await parts.startProcess('member-a', 'a', [...all, '--accept-loss']);
    expect(member.log()).toContain('metadata are lost; continuing with what remains');
    await parts.startProcess('member-b', 'b', all);
    expect(await objects.get(key)).toBeDefined();
    objects.close();
  });

  it('serves clients, also through a gateway', async () => {
    const gateway = await parts.startProcess('gateway', 'a', [...all, '--role', 'gateway']);
    await member.write.send(new CreateDatabaseCommand({ DatabaseName: 'iot' }));
    const { Rows } = await gateway.query.send(new QueryCommand({ QueryString: 'SHOW DATABASES' }));
    expect(Rows).toEqual([{ Data: [{ ScalarValue: 'iot' }] }]);
    for (const { log } of [member, gateway]) {
      expect(log()).not.toMatch(/nothing answers|a NATS server cannot be used/);
      expect(log()).not.toContain(LOGIN.pass);
    }
  });
});
