/**
 * Adds up the metrics of several threads. They are in the text format of Prometheus, where a family
 * is one metric: its HELP line, its TYPE line and its samples.
 */

export function familiesOf(text: string): readonly string[] {
  return text.trimEnd().split('\n\n');
}

/** Adds the samples of `others` to those of `text`. Families that `text` lacks are left out. */
export function sumSamples(text: string, others: readonly string[]): string {
  const added = others.flatMap(familiesOf);
  const families = familiesOf(text).map((family) => {
    const [help = '', type = ''] = family.split('\n', 2);
    const same = added.filter((other) => other.startsWith(`${help}\n`));
    if (same.length === 0) return family;
    const sums = new Map<string, number>();
    for (const sample of [family, ...same].flatMap((each) => each.split('\n').slice(2))) {
      const space = sample.lastIndexOf(' ');
      const series = sample.slice(0, space);
      sums.set(series, (sums.get(series) ?? 0) + Number(sample.slice(space + 1)));
    }
    return [help, type, ...[...sums].map(([series, sum]) => `${series} ${sum}`)].join('\n');
  });
  return `${families.join('\n\n')}\n`;
}

/** The metrics that still count after their thread has ended. */
export function withoutGauges(text: string): string {
  return familiesOf(text)
    .filter((family) => !/^# TYPE \S+ gauge$/m.test(family))
    .join('\n\n');
}
