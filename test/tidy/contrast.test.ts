/**
 * Checks that all text in the console has a contrast ratio of at least 4.5:1 in both themes, as
 * WCAG 2 level AA requires.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';

const STYLE = join(import.meta.dirname, '..', '..', 'console', 'style', 'base.css');
const CSS = readFileSync(STYLE, 'utf8');
const COLOURS = new Map(
  [...CSS.matchAll(/--([\w-]+): light-dark\((#\w+), (#\w+)\)/g)].map(
    ([, name = '', light = '', dark = '']) => [name, { light, dark }] as const,
  ),
);
const TILES = readFileSync(join(STYLE, '..', 'pages.css'), 'utf8');
/** How much of its colour the fullest tile has, in percent. */
const [, LEAST = '', MORE = ''] = /calc\((\d+)% \+ (\d+)% \* var\(--heat\)\)/.exec(TILES) ?? [];
const PAIRS: readonly (readonly [string, string])[] = [
  ['text', 'page'],
  ['text', 'panel'],
  ['text', 'hover'],
  ['text', 'chosen'],
  ['dim', 'page'],
  ['dim', 'panel'],
  ['accent', 'page'],
  ['accent', 'panel'],
  ['on-accent', 'accent'],
  ['bad', 'page'],
  ['bad', 'hover'],
  ['page', 'bad'],
  ['bad', 'bad-page'],
  ['warm', 'warm-page'],
  ...Array.from({ length: 10 }, (_, at) => [`colour-${at}`, 'page'] as const),
];

function luminance(colour: string): number {
  const [red = 0, green = 0, blue = 0] = [1, 3, 5].map((at) => {
    const part = Number.parseInt(colour.slice(at, at + 2), 16) / 255;
    return part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

function contrast(...colours: readonly string[]): number {
  const both = colours.map(luminance);
  return (Math.max(...both) + 0.05) / (Math.min(...both) + 0.05);
}

/** What color-mix(in srgb, …) of the style sheet makes of two colours. */
function mixed(colour: string, percent: number, ground: string): string {
  const parts = [1, 3, 5].map((at) => {
    const [a = 0, b = 0] = [colour, ground].map((each) =>
      Number.parseInt(each.slice(at, at + 2), 16),
    );
    return Math.round((a * percent + b * (100 - percent)) / 100);
  });
  return `#${parts.map((part) => part.toString(16).padStart(2, '0')).join('')}`;
}

describe.each(['light', 'dark'] as const)('in the %s theme', (theme) => {
  const colour = (name: string) => COLOURS.get(name)?.[theme] ?? '';

  test.each(PAIRS)('%s can be read on %s', (text, ground) => {
    expect(contrast(colour(text), colour(ground))).toBeGreaterThanOrEqual(4.5);
  });

  test.each(['colour-0', 'colour-1', 'colour-2'])('text can be read on a tile of %s', (store) => {
    const tile = mixed(colour(store), Number(LEAST) + Number(MORE), colour('panel'));
    expect(contrast(colour('text'), tile)).toBeGreaterThanOrEqual(4.5);
  });
});
