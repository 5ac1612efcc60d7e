/** The mistakes and limits of templates. test/clients/rule-files.test.ts compares their results with promtool. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ServiceError } from '../../base/errors.ts';
import { ALERT_TEXT_CHARS_MAX } from '../../base/limits/alerts.ts';
import { expandTemplate } from './expand-template.ts';
import { parseTemplate } from './parse-template.ts';

const ROW = {
  labels: new Map([['room', 'Küche']]),
  value: 2.5,
  columns: new Map<string, string | bigint | undefined>([
    ['Gerät', '{{ 1 }}'],
    ['a b', 12_345_678n],
    ['nothing', undefined],
  ]),
};
const CONTEXT = {
  query: async () => Array.from({ length: 200 }, () => new Map([['Value', 1]])),
  pause: async () => {},
};

const expand = (text: string) => expandTemplate(parseTemplate(text), ROW, CONTEXT);

test.each([
  ['{{ .Gerät }}', '{{ 1 }}'],
  ['{{ index . "a b" }} {{ index . "a b" | printf "%.1f" }}', '12345678 12345678.0'],
  ['[{{ .nothing }}{{ $labels.constructor }}]', '[]'],
  ['{{ if gt $value 2 }}high{{ end }}', 'high'],
  ['{{ or $labels.none "default" }} {{ and false (first nil) }}', 'default false'],
  [
    '{{ range $i, $_ := query "x" }}{{ if eq $i 1 }}{{ continue }}{{ else if eq $i 3 }}{{ break }}{{ end }}{{ $i }}{{ end }}',
    '02',
  ],
  [
    '{{ stripDomain "a.b.c:80" }} {{ stripDomain "10.0.0.1" }} {{ stripPort "[::1]:80" }}',
    'a:80 10.0.0.1 ::1',
  ],
  ['{{ humanize "many" }}', '<error expanding template: expected a number, but got "many">'],
])('%s becomes %s', async (text, expected) => {
  expect(await expand(text)).toBe(expected);
});

test.each([
  ['{{ $value', 'an action has no }}'],
  ['{{ if $value }}', '{{if}} has no {{end}}'],
  ['{{ end }}', 'unexpected {{end}}'],
  ['{{ if 1 }}{{ $a := 1 }}{{ end }}{{ $a }}', 'undefined variable "$a"'],
  ['{{ 1 | 2 }}', 'only a function can follow |'],
  ['{{ "\\q" }}', 'invalid escape'],
  [`{{ ${'('.repeat(100)}1${')'.repeat(100)} }}`, 'it is nested too deeply'],
])('%s is refused', (text, message) => {
  expect(() => parseTemplate(text)).toThrow(message);
});

test('a template ends soon, however it loops', async () => {
  const loop = '{{ range query "x" }}';
  expect(await expand(`${loop.repeat(3)}{{ end }}{{ end }}{{ end }}`)).toContain(
    'more than 10000 steps',
  );
  const doubled = await expand(`{{ $s := "ab" }}${loop}{{ $s = print $s $s }}{{ end }}{{ $s }}`);
  expect(doubled).toHaveLength(ALERT_TEXT_CHARS_MAX);
});

test('any sequence of words is either refused or expanded', async () => {
  const words =
    '{{ }} {{- -}} if else end with range ( ) | := $ $x $value $labels . .room 1 -2.5 "%d%s" nil and index slice printf eq len first label humanizeTimestamp reReplaceAll "(" sortByLabel'.split(
      ' ',
    );
  const texts = fc
    .array(fc.constantFrom(...words), { maxLength: 6 })
    .map((all) => `{{ ${all.join(' ')} }}`);
  const property = fc.property(texts, async (text) => {
    try {
      expect(await expand(text)).toBeTypeOf('string');
    } catch (error) {
      expect(error).toBeInstanceOf(ServiceError);
    }
  });
  await fc.assert(property, { numRuns: 5000 });
});
