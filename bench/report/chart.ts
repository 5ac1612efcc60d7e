/** Draws each ratio as a dot on a logarithmic axis, with one line for each kind of work. */
import type { Figures } from '../lib/figures.ts';

const [WIDTH, LEFT, RIGHT, TOP, LINE_HEIGHT] = [900, 380, 870, 64, 26];
/** Smaller ratios are drawn at the left end. The right end follows the largest one. */
const EXPONENT_MIN = -5;
const [FASTER, SLOWER] = ['#0b62c4', '#c2410c'];

export function ratiosByLine(figures: readonly Figures[]): ReadonlyMap<string, readonly number[]> {
  const lines = new Map<string, readonly number[]>();
  for (const { line, ratios } of figures.flatMap(({ chart }) => chart ?? []))
    lines.set(line, [...(lines.get(line) ?? []), ...ratios]);
  return lines;
}

export function chartOf(figures: readonly Figures[]): string {
  const lines = ratiosByLine(figures);
  const exponentMax = Math.ceil(Math.log2(Math.max(4, ...[...lines.values()].flat())));
  const steps = exponentMax - EXPONENT_MIN;
  const xOf = (exponent: number) =>
    Math.round(LEFT + ((RIGHT - LEFT) * Math.max(0, exponent - EXPONENT_MIN)) / steps);
  const height = TOP + lines.size * LINE_HEIGHT;

  const grid = Array.from({ length: steps + 1 }, (_, step) => {
    const exponent = EXPONENT_MIN + step;
    const label = exponent < 0 ? `${step === 0 ? '≤ ' : ''}1/${2 ** -exponent}` : 2 ** exponent;
    const x = xOf(exponent);
    return `<path d="M${x} ${TOP - 14}V${height - 12}" stroke="${exponent === 0 ? '#333' : '#ddd'}"/>
<text x="${x}" y="${TOP - 20}" text-anchor="middle">${label}</text>`;
  });
  const dots = [...lines].flatMap(([line, ratios], at) => {
    const y = TOP + at * LINE_HEIGHT;
    const dot = (ratio: number) =>
      `<circle cx="${xOf(Math.log2(ratio))}" cy="${y}" r="5" fill="${ratio > 1 ? SLOWER : FASTER}" opacity=".6"/>`;
    return [`<text x="12" y="${y + 4}">${line}</text>`, ...ratios.map(dot)];
  });
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" font-family="sans-serif" font-size="13">
<title>Tessera's time divided by that of a peer</title>
<rect width="100%" height="100%" fill="#fff"/>
<text x="12" y="22" font-weight="bold">Tessera's time divided by that of a peer</text>
<text x="${xOf(0) - 8}" y="22" text-anchor="end" fill="${FASTER}">Tessera is faster</text>
<text x="${xOf(0) + 8}" y="22" fill="${SLOWER}">slower</text>
${[...grid, ...dots].join('\n')}
</svg>
`;
}
