/** Tests which memory moves with a message. All else is copied, and stays as it is here. */
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { expect, test } from 'vitest';
import { movable, post } from './thread-messages.ts';

/** Posts the bytes, and returns what arrives. */
function posted(bytes: Uint8Array, memory: readonly Uint8Array[] = [bytes]): Uint8Array {
  const { port1, port2 } = new MessageChannel();
  post(port1, bytes, memory);
  const { message } = receiveMessageOnPort(port2) as { readonly message: Uint8Array };
  port1.close();
  return message;
}

test('memory that was made for a message moves, also if it is listed twice', () => {
  const bytes = movable(Uint8Array.of(1, 2, 3));
  expect([...posted(bytes, [bytes, bytes.subarray(1)])]).toEqual([1, 2, 3]);
  expect(bytes.length).toBe(0);
});

test.each([
  ['a constant', Uint8Array.of(1, 2, 3)],
  ['a constant without bytes', new Uint8Array()],
  ['nothing that was made for a message', movable(new Uint8Array())],
  ['shared memory', movable(new Uint8Array(new SharedArrayBuffer(3)))],
  ["memory of Node's pool", movable(Buffer.from('abc'))],
])('%s can be sent again and again', (_, bytes) => {
  const before = [...bytes];
  for (let time = 0; time < 3; time++) {
    expect([...posted(bytes)]).toEqual(before);
    expect([...bytes]).toEqual(before);
  }
});
