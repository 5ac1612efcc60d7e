/**
 * Tests that idle client connections do not exhaust the server's file descriptors. Under a low
 * descriptor limit, the server closes idle connections and keeps serving.
 */
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { CreateDatabaseCommand, ListDatabasesCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { metric } from '../support/servers/metric.ts';
import { startTessera, type Tessera } from '../support/servers/tessera.ts';

const DESCRIPTORS_MAX = 400;

let server: Tessera;
const sockets: Socket[] = [];

beforeAll(async () => {
  server = await startTessera({
    started: (pid) =>
      void spawnSync('prlimit', [
        '--pid',
        `${pid}`,
        `--nofile=${DESCRIPTORS_MAX}:${DESCRIPTORS_MAX}`,
      ]),
  });
});

afterAll(async () => {
  for (const socket of sockets) socket.destroy();
  await server.dispose();
});

test('idle connections leave descriptors for everything else', needs('util-linux'), async () => {
  const { port, hostname } = new URL(server.url);
  for (let at = 0; at < 2 * DESCRIPTORS_MAX; at++) {
    sockets.push(
      connect(Number(port), hostname)
        .on('error', () => {})
        .resume(),
    );
  }
  await expect
    .poll(() => sockets.filter(({ closed }) => closed).length)
    .toBeGreaterThanOrEqual(600);
  expect(readdirSync(`/proc/${server.pid}/fd`).length).toBeLessThan(0.75 * DESCRIPTORS_MAX);
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'kept' }));
  const { Databases } = await server.write.send(new ListDatabasesCommand({}));
  expect(Databases).toHaveLength(1);
  // Clients that keep connections close them first; Prometheus does so after five minutes.
  const { headers } = await fetch(`${server.url}/health`);
  expect(Number(/timeout=(\d+)/.exec(headers.get('keep-alive') ?? '')?.[1])).toBeGreaterThan(300);
  // Connections that have sent nothing may also have timed out by now.
  const open = await metric(server.url, 'tessera_http_connections');
  expect(open).toBeGreaterThan(0);
  expect(open).toBeLessThanOrEqual(DESCRIPTORS_MAX / 2);
  // There is one warning for all connections.
  expect(server.log().match(/too many connections/g)).toHaveLength(1);
});
