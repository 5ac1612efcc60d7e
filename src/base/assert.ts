/**
 * Checks the program's own invariants. A failed check is a bug in Tessera, never the caller's
 * mistake. It fails the request in which it happens. Outside of a request, the process logs it and
 * stops (main.ts).
 */

export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Ends an exhaustive switch: TypeScript reports an error here when the union has a new member. */
export function assertNever(value: never, what = 'value'): never {
  throw new AssertionError(`unexpected ${what}: ${String(value)}`);
}

/** Returns the value, which must be defined. */
export function assertDefined<T>(value: T | undefined | null, what: string): T {
  if (value === undefined || value === null) throw new AssertionError(`${what} is missing`);
  return value;
}
