/** Parses benchmark flags: `--name value` for a number or a string, and `--name` for a switch. */
export function numberFlag(name: string, defaultValue: number): number {
  const at = process.argv.indexOf(`--${name}`);
  if (at < 0) return defaultValue;
  const value = Number(process.argv[at + 1]);
  if (!(value > 0)) throw new Error(`--${name} takes a positive number`);
  return value;
}

/** Returns the argument after `--name`. */
export function textFlag(name: string): string | undefined {
  const at = process.argv.indexOf(`--${name}`);
  return at < 0 ? undefined : process.argv[at + 1];
}

/** Returns the comma-separated values after `--name`. */
export function listFlag(name: string): readonly string[] | undefined {
  return textFlag(name)?.split(',');
}

/** Returns whether `--name` was given. */
export function switchFlag(name: string): boolean {
  return process.argv.includes(`--${name}`);
}
