import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readLine, repliesFor } from './bash-line.ts';

test('words are unquoted, and the last one may have an open quote', () => {
  expect(readLine(`tessera give 'my pl'"ant: \\"a\\"" a\\ b `)).toEqual({
    words: ['tessera', 'give', 'my plant: "a"', 'a b', ''],
    quote: '',
  });
  expect(readLine(`tessera 'my pl`)).toEqual({ words: ['tessera', 'my pl'], quote: "'" });
  expect(readLine(`tessera "my \\`)).toEqual({ words: ['tessera', 'my \\'], quote: '"' });
});

test('a completion replaces the text after a colon or an equals sign', () => {
  const line = 'tessera give a:b';
  expect(repliesFor({ line, replaced: 'b' }, ['a:bc', 'a:d', 'b'])).toEqual(['bc']);
});

test('Bash reads every completion as a literal word, and executes nothing', async () => {
  // Unfinished lines as Bash hands them over, with the part that a reply replaces.
  const quotes = { '': '', "'": "'", '"': '"' };
  // Bash cannot hold a zero byte, and names with other control characters are not proposed.
  const word = fc.string({ unit: 'grapheme' }).filter((text) => !/\p{C}/u.test(text));
  const words = await fc.sample(word, { numRuns: 300, seed: 1 });
  const hard = ['$(touch x)', '`touch x`', "it's", 'a"b', 'a\\b', '~', '#a', '{a,b}', '*', 'a!b'];
  const all = [...hard, ...words];
  for (const [quote, end] of Object.entries(quotes)) {
    const replies = repliesFor({ line: `tessera ${quote}`, replaced: '' }, all);
    const script = replies.map((reply) => `printf '%s\\n' ${quote}${reply}${end}`).join('\n');
    const read = execFileSync('bash', ['-c', `PATH=\n${script}`], { encoding: 'utf8' });
    expect(read.split('\n').slice(0, -1), `in ${quote || 'no quotes'}`).toEqual(all);
  }
});
