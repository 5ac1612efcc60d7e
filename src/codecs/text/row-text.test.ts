import { expect, test } from 'vitest';
import { markdownLine } from './row-text.ts';

test.each([
  ['a|b', 'a\\|b'],
  ['a\\|b\\', 'a\\\\\\|b\\\\'],
  ['a\r\nb\rc\nd', 'a<br>b<br>c<br>d'],
  ['a\t=1\u001b', 'a&#9;=1&#27;'],
  ['<img src=x> &lt; R&D', '&lt;img src=x&gt; &amp;lt; R&D'],
  ['*a* _b_ ~~c~~ `d` $e$', '\\*a\\* \\_b\\_ \\~\\~c\\~\\~ \\`d\\` \\$e\\$'],
  ['![a](https://b) www.c.org', '!\\[a\\](https\\://b) www\\.c.org'],
  ['measure_value::double -1.5', 'measure_value::double -1.5'],
])('Markdown renders %j literally', (text, escaped) => {
  expect(markdownLine([text])).toBe(`| ${escaped} |\n`);
});
