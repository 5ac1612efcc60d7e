/**
 * What two members of version 0.1.0 sent each other for a query, taken from the wire. The four rows
 * have dimensions 0 and 1, and columns 4 to 8: a double, a bigint, a varchar, a boolean and a
 * timestamp.
 */
import { readFileSync } from 'node:fs';

const { request, answer } = JSON.parse(
  readFileSync(new URL('rows-0.1.0.json', import.meta.url), 'utf8'),
) as Readonly<Record<'request' | 'answer', string>>;

export const FIRST_RELEASE = {
  request: Buffer.from(request, 'base64'),
  answer: Buffer.from(answer, 'base64'),
};
