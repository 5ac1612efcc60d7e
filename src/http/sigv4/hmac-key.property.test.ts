import { createHmac } from 'node:crypto';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { HmacKey } from './hmac-key.ts';

test('a key signs any sequence of messages as node:crypto does', () => {
  const messages = fc.array(fc.string({ unit: 'binary', maxLength: 200, size: 'max' }));
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 64, size: 'max' }), messages, (bytes, texts) => {
      const key = new HmacKey(bytes);
      for (const text of texts.flatMap((each) => [each, [...each].reverse().join('')])) {
        expect(key.sign(text)).toBe(createHmac('sha256', bytes).update(text).digest('hex'));
      }
    }),
  );
});
