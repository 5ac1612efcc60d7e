/** Words the report of ignored lines and files, for the CLI and the console. */
import type { IgnoredInput } from './rows.ts';

const LOCATIONS_LISTED_MAX = 10;

/** Returns one line for each reason, such as `line 1 of a.csv: text above the header`. */
export function describeIgnored(
  ignored: readonly IgnoredInput[],
  showsFlags: boolean,
): readonly string[] {
  const byReason = new Map<string, IgnoredInput[]>();
  for (const each of ignored) {
    if (!byReason.has(each.reason)) byReason.set(each.reason, []);
    byReason.get(each.reason)?.push(each);
  }
  return [...byReason].map(([reason, all]) => {
    const listed = all.slice(0, LOCATIONS_LISTED_MAX).map(positionOf).join(', ');
    const more =
      all.length > LOCATIONS_LISTED_MAX ? ` and ${all.length - LOCATIONS_LISTED_MAX} more` : '';
    const flag = showsFlags ? all[0]?.flag : undefined;
    return `${listed}${more}: ${reason}${flag === undefined ? '' : ` (override with ${flag})`}`;
  });
}

function positionOf({ location = '', line, lines = 1 }: IgnoredInput): string {
  if (line === undefined) return location;
  const count = lines.toLocaleString('en-US');
  return lines === 1
    ? `line ${line} of ${location}`
    : `${count} lines from line ${line} of ${location}`;
}
