/**
 * Checks the shape of the JSON in a backup file. Checksums detect accidental damage, but a file
 * that another program has written or edited can have a valid checksum and any contents.
 */

export type Shape = (value: unknown) => boolean;

export const aString: Shape = (value) => typeof value === 'string';
/** JSON stores an infinite number as null. */
export const aNumber: Shape = (value) => typeof value === 'number' || value === null;
export const aCount: Shape = (value) => Number.isSafeInteger(value) && (value as number) >= 0;

export function optional(shape: Shape): Shape {
  return (value) => value === undefined || shape(value);
}

export function arrayOf(shape: Shape): Shape {
  return (value) => Array.isArray(value) && value.every((item) => shape(item));
}

/** An object with any keys, whose values all have this shape. */
export function recordOf(shape: Shape): Shape {
  return (value) => isObject(value) && Object.values(value).every((item) => shape(item));
}

/** An object with at least these properties. Later releases may add others. */
export function objectWith(shapes: Readonly<Record<string, Shape>>): Shape {
  const entries = Object.entries(shapes);
  return (value) => isObject(value) && entries.every(([key, shape]) => shape(value[key]));
}

/** An array that starts with these items. */
export function tupleOf(...shapes: readonly Shape[]): Shape {
  return (value) => Array.isArray(value) && shapes.every((shape, at) => shape(value[at]));
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
