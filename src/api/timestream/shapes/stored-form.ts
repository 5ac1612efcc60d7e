/**
 * Request structures that the catalog stores as given, so that Describe operations return them
 * unchanged. Only the keys are converted, to camelCase.
 */
import type { JsonObject, JsonValue } from '../../../http/json.ts';

/** Converts a parsed request shape to the catalog's representation. */
export function keptForm<Kept>(members: object): Kept {
  return renamed(members as JsonObject, (first) => first.toLowerCase(), new Map()) as Kept;
}

/** Converts the catalog's representation to the API's. */
export function wireForm(kept: object): JsonObject {
  return renamed(kept as JsonObject, (first) => first.toUpperCase(), new Map()) as JsonObject;
}

/**
 * Converts the first letter of the member names at all depths, and leaves out undefined members.
 * `names` caches the new names, which the thousands of mappings in a data model share.
 */
function renamed(
  value: JsonValue | undefined,
  convert: (first: string) => string,
  names: Map<string, string>,
): unknown {
  if (Array.isArray(value)) return value.map((item) => renamed(item, convert, names));
  if (typeof value !== 'object' || value === null) return value;
  const result: Record<string, unknown> = {};
  for (const name of Object.keys(value)) {
    const member = (value as JsonObject)[name];
    if (member === undefined) continue;
    const newName = names.get(name) ?? convert(name.charAt(0)) + name.slice(1);
    names.set(name, newName);
    result[newName] = renamed(member, convert, names);
  }
  return result;
}
