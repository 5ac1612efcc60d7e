import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { type Authority, newAuthority } from '../../../test/support/servers/certificates.ts';
import { Outgoing } from './outgoing.ts';

let authority: Authority;
let server: Server;
let url: string;
let outgoing: Outgoing;
const refusals: string[] = [];

beforeAll(async () => {
  authority = await newAuthority();
  const pair = await authority.issue(['members.example.com']);
  server = createServer(pair, (_, response) => response.end('answer')).listen(0, '127.0.0.1');
  await once(server, 'listening');
  url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => void server.close());
afterEach(() => {
  outgoing.close();
  refusals.length = 0;
});

function trusting(authorities: string, name?: string): void {
  const onRefusal = (origin: string, { message }: Error) => refusals.push(`${origin} ${message}`);
  outgoing = new Outgoing({ authorities: () => authorities, name, onRefusal });
}

async function ask(use: 'kept' | 'single'): Promise<string> {
  const sent = outgoing.request(url, use, {}).end();
  const [response] = await once(sent, 'response');
  return await text(response);
}

test('accepts a certificate for the name that all members have', async () => {
  trusting(authority.cert, 'members.example.com');
  expect([await ask('kept'), await ask('kept'), await ask('single')]).toEqual(
    Array(3).fill('answer'),
  );
});

test('refuses a certificate that is not for the host in the address, and tells why', async () => {
  trusting(authority.cert);
  await expect(ask('single')).rejects.toThrow(/does not match certificate's altnames/);
  expect(refusals).toEqual([expect.stringMatching(`^${url} .* 127\\.0\\.0\\.1 is not in the`)]);
});

test('refuses the signature of an authority that it does not know', async () => {
  trusting('', 'members.example.com');
  await expect(ask('kept')).rejects.toThrow('unable to verify the first certificate');
  expect(refusals).toHaveLength(1);
});
