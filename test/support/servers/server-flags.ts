/** Lets a test or benchmark override the default flags of a server, which refuses repetitions. */

/** Keeps only the last occurrence of each flag, with the words that follow it. */
export function withoutOverridden(args: readonly string[]): string[] {
  const groups: string[][] = [[]];
  for (const word of args) {
    if (word.startsWith('--')) groups.push([]);
    groups.at(-1)!.push(word);
  }
  const nameOf = ([first]: readonly string[]) => first?.split('=')[0];
  const names = groups.map(nameOf);
  return groups.filter((group, at) => names.lastIndexOf(nameOf(group)) === at).flat();
}
