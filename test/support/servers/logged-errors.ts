/** Checks the log of a server. */
import { expect } from 'vitest';

/** The failure's message has the lines themselves, since a summary shows nothing else. */
export function expectNoErrorsIn(log: string): void {
  const errors = log.match(/^.*"level":(50|60).*$/gm) ?? [];
  expect(errors.length, errors.slice(0, 3).join('\n')).toBe(0);
}
