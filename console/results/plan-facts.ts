/** Parses EXPLAIN ANALYZE output into step timings, scan statistics and tuning advice. */
export interface PlanFacts {
  /** The lines of the plan tree. */
  readonly tree: readonly string[];
  readonly steps: readonly { readonly name: string; readonly ms: number }[];
  readonly operators: readonly OperatorFacts[];
  readonly scans: readonly ScanFacts[];
  readonly advice: readonly string[];
}

export interface OperatorFacts {
  /** Its position in the tree, and the number of operators above it. */
  readonly ordinal: number;
  readonly depth: number;
  readonly name: string;
  readonly rows: number;
  readonly bytes: number;
  /** Undefined for files that DuckDB reads, whose rows and bytes are upper bounds. */
  readonly ms: number | undefined;
}

export interface ScanFacts {
  readonly name: string;
  readonly tiles: { readonly read: number; readonly all: number } | undefined;
  readonly objects: { readonly read: number; readonly all: number } | undefined;
  readonly rows: number;
  readonly bytes: number;
  /** The rest of the line, for display. */
  readonly notes: string;
  readonly isPruned: boolean;
  readonly hasTime: boolean;
}

const SCAN = /^((?:Scan|Tile kernel) \d+): (.*)$/s;
const OPERATOR = /^( +)(.*?) {2}\((?:at most )?(\d+) rows, (\d+) bytes(?:, ([\d.]+) ms)?\)$/;
const STEP = /([a-z][a-z ]*) ([\d.]+) ms/g;
/** A scan without a time condition triggers advice if it reads more rows than this. */
const MANY_ROWS = 1_000_000;

export function planFacts(lines: readonly string[]): PlanFacts {
  const scans = lines.flatMap((line) => scanOf(line) ?? []);
  const firstScan = lines.indexOf('');
  const time = lines.find((line) => line.startsWith('Time: ')) ?? '';
  const steps = [...time.matchAll(STEP)].map(([, name = '', ms]) => ({ name, ms: Number(ms) }));
  const tree = firstScan < 0 ? lines : lines.slice(0, firstScan);
  const operators = lines.slice(tree.length).flatMap((line, at) => operatorOf(line, at) ?? []);
  return { tree, steps: ownTimes(steps), operators, scans, advice: adviceOf(scans, tree) };
}

function operatorOf(line: string, ordinal: number): OperatorFacts | undefined {
  const [, indent, name = '', rows, bytes, ms] = OPERATOR.exec(line) ?? [];
  if (indent === undefined) return undefined;
  const size = { rows: Number(rows), bytes: Number(bytes) };
  const depth = indent.length / 2 - 1;
  return { ordinal, depth, name, ...size, ms: ms === undefined ? undefined : Number(ms) };
}

/**
 * Makes the timings disjoint: `all` includes the first page, and the other steps are sequential.
 */
function ownTimes(steps: PlanFacts['steps']): PlanFacts['steps'] {
  const first = steps.find(({ name }) => name === 'first page')?.ms ?? 0;
  return steps.flatMap(({ name, ms }) => {
    if (name !== 'all') return [{ name, ms }];
    return ms - first > 0.005 ? [{ name: 'later pages', ms: ms - first }] : [];
  });
}

function scanOf(line: string): ScanFacts | undefined {
  const [, name, text = ''] = SCAN.exec(line) ?? [];
  if (name === undefined) return undefined;
  const number = (pattern: RegExp) => Number(pattern.exec(text)?.[1] ?? 0);
  return {
    name,
    tiles: shareOf(text, 'tiles'),
    objects: shareOf(text, 'objects'),
    rows: number(/(\d+) rows/),
    bytes: number(/(\d+) bytes/),
    notes: text
      .split('; ')
      .filter((part) => !/^\d+ of \d+|hot series/.test(part))
      .join('; '),
    isPruned: !text.includes('nothing to prune by'),
    hasTime: /pruned by .*\btime [<>]/.test(text),
  };
}

function shareOf(text: string, what: string): ScanFacts['tiles'] {
  const match = new RegExp(`(\\d+) of (\\d+) ${what}`).exec(text);
  return match ? { read: Number(match[1]), all: Number(match[2]) } : undefined;
}

function adviceOf(scans: readonly ScanFacts[], tree: readonly string[]): readonly string[] {
  const advice: string[] = [];
  const wide = scans.filter(({ hasTime, rows }) => !hasTime && rows > MANY_ROWS);
  if (wide.length > 0) {
    advice.push(
      `${wide.map(({ name }) => name).join(', ')}: no condition limits the time, so the whole ` +
        'history is read. Add one such as time > ago(1d).',
    );
  }
  const unpruned = scans.find(({ isPruned, hasTime, rows }) => hasTime && !isPruned && rows > 0);
  if (unpruned) advice.push(`${unpruned.name}: filter on dimensions to scan fewer rows.`);
  if (tree.some((line) => /Cross join/i.test(line))) {
    advice.push('A join without a condition combines every row with every other one.');
  }
  return advice;
}
