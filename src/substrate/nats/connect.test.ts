import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { NATS_PAYLOAD_BYTES_MIN } from '../../base/limits/substrate.ts';
import { connectNats } from './api.ts';

const fit = { version: '2.9.10', jetstream: true, max_payload: NATS_PAYLOAD_BYTES_MIN };

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

describe('connection to NATS', () => {
  it.each(['2.9.10', '2.10.0', '2.10.29-RC.1', '3.0.0'])('takes version %s', async (version) => {
    const connection = await connectTo({ ...fit, version });
    expect(connection.info?.version).toBe(version);
    await connection.close();
  });

  it.each([
    [{ ...fit, version: '2.9.9' }, 'has version 2.9.9; Tessera needs 2.9.10 or newer'],
    [{ ...fit, version: '2.8.11' }, 'has version 2.8.11; Tessera needs 2.9.10 or newer'],
    [{ ...fit, version: '1.99.99' }, 'has version 1.99.99; Tessera needs 2.9.10 or newer'],
    [{ ...fit, jetstream: false }, 'runs without JetStream; Tessera needs it'],
    [
      { ...fit, max_payload: 1048576 },
      'accepts messages of up to 1048576 bytes; Tessera needs max_payload to be 8388608 or more',
    ],
  ])('refuses %j', async (info, fault) => {
    await expect(connectTo(info)).rejects.toThrow(fault);
  });
});

/** Connects to a socket that greets like a server with these properties, and only answers PING. */
async function connectTo(info: typeof fit) {
  const greeting = { server_id: 'x', proto: 1, headers: true, ...info };
  const server = createServer((socket) => {
    socket.write(`INFO ${JSON.stringify(greeting)}\r\n`);
    socket.on('data', (data) => {
      if (String(data).includes('PING')) socket.write('PONG\r\n');
    });
    socket.on('error', () => {}); // The client may close the connection in any way.
  });
  servers.push(server);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return await connectNats({ servers: [`127.0.0.1:${port}`], name: 'test' });
}
