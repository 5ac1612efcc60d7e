/**
 * Reads JSON values, and finds values in them by the simple paths that Trino's json_extract takes:
 *
 *     $   .name   [0]   ["name"]
 */
import { type JsonBuilder, readJsonAs } from './json-reader.ts';

/**
 * A JSON value that keeps numbers as they are written, because `JSON.parse` would round integers
 * beyond 2^53. Keys keep their order. If a key occurs again, its last value counts.
 */
export type Json = null | boolean | string | { readonly digits: string } | Items | Members;
type Items = { readonly items: readonly Json[] };
type Members = { readonly members: ReadonlyMap<string, Json> };

function parseFailure(text: string): Error {
  return new Error(`Cannot convert value to JSON: '${text}'`);
}

const DEPTH_MAX = 500;

const FORM: JsonBuilder<Json> = {
  depthMax: DEPTH_MAX,
  scalar: (value) => value,
  number: (digits) => ({ digits }),
  array: (items) => ({ items }),
  object: (members) => ({ members }),
  invalid: parseFailure,
  tooDeep: parseFailure,
};

export function readJson(text: string): Json {
  return readJsonAs(text, FORM);
}

export function itemsOf(value: Json | undefined): Items['items'] | undefined {
  return typeof value === 'object' && value !== null && 'items' in value ? value.items : undefined;
}

export function membersOf(value: Json | undefined): Members['members'] | undefined {
  return typeof value === 'object' && value !== null && 'members' in value
    ? value.members
    : undefined;
}

export function isScalar(value: Json): boolean {
  return itemsOf(value) === undefined && membersOf(value) === undefined;
}

/** The text of a value that is neither an array nor an object. JSON's null gives NULL. */
export function scalarText(value: Json | undefined): string | null {
  if (typeof value !== 'object') return value === undefined ? null : String(value);
  return value !== null && 'digits' in value ? value.digits : null;
}

type Step = string | number;

/** Throws if the path is invalid. */
export function readPath(path: string): readonly Step[] {
  const bad = () => new Error(`Invalid JSON path: '${path}'`);
  if (!path.startsWith('$')) throw bad();
  const form = /\.(\w[\w:-]*)|\[(\d+)\]|\["((?:[^"\\]|\\.)*)"\]|\['((?:[^'\\]|\\.)*)'\]/y;
  const steps: Step[] = [];
  for (let at = 1; at < path.length; at = form.lastIndex) {
    form.lastIndex = at;
    const found = form.exec(path);
    if (found === null) throw bad();
    const quoted = found[3] ?? found[4];
    if (found[2] !== undefined) steps.push(Number(found[2]));
    else steps.push(found[1] ?? quoted?.replace(/\\(.)/g, '$1') ?? '');
  }
  return steps;
}

export function parsed(text: string): Json | undefined {
  try {
    return readJson(text);
  } catch {
    // The text is not JSON, for which the functions return NULL.
    return undefined;
  }
}

export function valueAt(text: string, steps: readonly Step[]): Json | undefined {
  let value = parsed(text);
  for (const step of steps) {
    const items = itemsOf(value);
    value = items === undefined ? membersOf(value)?.get(String(step)) : items[Number(step)];
  }
  return value;
}

/** The same as `scalarText(valueAt(…))`, but several times faster unless the value is a number. */
export function scalarAt(text: string, steps: readonly Step[]): string | null {
  // A longer text could exceed the maximum depth, which JSON.parse does not check.
  if (text.length > 2 * DEPTH_MAX) return scalarText(valueAt(text, steps));
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return null;
  }
  for (const step of steps) {
    if (typeof value !== 'object' || value === null) return null;
    const key = Array.isArray(value) ? Number(step) : step;
    value = Object.hasOwn(value, key) ? (value as Record<Step, unknown>)[key] : undefined;
  }
  if (typeof value === 'number') return scalarText(valueAt(text, steps));
  return typeof value === 'string' || typeof value === 'boolean' ? String(value) : null;
}
