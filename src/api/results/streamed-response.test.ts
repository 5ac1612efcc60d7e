/** Tests when the client of a streamed response may be disconnected for its silence. */
import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { RESULT_SILENCE_MS_MAX } from '../../base/limits/requests.ts';
import { send } from './streamed-response.ts';

function newConnection() {
  const timeouts: number[] = [];
  const request = { socket: { setTimeout: (ms: number) => timeouts.push(ms) } };
  const response = new PassThrough({ highWaterMark: 1 });
  return { timeouts, response, connection: { request, response } as never };
}

test('the timeout runs only while bytes wait for the client', async () => {
  const { timeouts, response, connection } = newConnection();
  const sent = send(connection, [Buffer.from('page'), Buffer.from('marker')]);
  await new Promise(setImmediate);
  expect(timeouts).toEqual([RESULT_SILENCE_MS_MAX]);
  response.resume();
  await sent;
  expect(timeouts).toEqual([RESULT_SILENCE_MS_MAX, 0]);
});

test('a pending write ends when the connection closes', async () => {
  const { response, connection } = newConnection();
  const sent = send(connection, [Buffer.from('page')]);
  response.destroy();
  await expect(sent).resolves.toBeUndefined();
});
