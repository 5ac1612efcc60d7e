import { expect, test } from 'vitest';
import { retainedBytes } from '../../../test/support/retained-bytes.ts';
import { packBlock } from './index-format.ts';
import { encodeLists } from './integer-lists.ts';
import { TermBlock } from './term-block.ts';

test.each([
  { terms: 2, blocks: 3000 },
  { terms: 1000, blocks: 100 },
])('blocks of $terms terms take no more memory than they report', ({ terms, blocks }) => {
  const texts = Array.from({ length: terms }, (_, at) => `meter-${1000 + at}`);
  const lengths = Int32Array.from(texts, ({ length }) => length);
  const ones = new Int32Array(terms).fill(1);
  const packed = packBlock(encodeLists([lengths, ones, ones], texts.join('')));

  const before = retainedBytes();
  const kept = Array.from({ length: blocks }, () => new TermBlock(packed));
  for (const block of kept) expect([block.terms[1], ...block.postings(1)]).toEqual([texts[1], 2]);
  const after = retainedBytes();

  const taken = after.heap - before.heap + after.buffers - before.buffers;
  expect(taken / blocks).toBeLessThan(kept[0]!.bytes);
});
