/**
 * Request structures that the catalog stores as given, so that Describe operations return them
 * unchanged. Only the keys are converted, to camelCase.
 */
import type { JsonObject, JsonValue } from '../../../http/json.ts';

/** Converts a parsed request shape to the catalog's representation. */
export function keptForm<Kept>(members: object): Kept {
  return renamed(members as JsonObject, (name) =>
    name.replace(/^./, (first) => first.toLowerCase()),
  ) as Kept;
}

/** Converts the catalog's representation to the API's. */
export function wireForm(kept: object): JsonObject {
  return renamed(kept as JsonObject, (name) =>
    name.replace(/^./, (first) => first.toUpperCase()),
  ) as JsonObject;
}

/** Renames the members at all depths, and leaves out those that are undefined. */
function renamed(value: JsonValue | undefined, rename: (name: string) => string): unknown {
  if (Array.isArray(value)) return value.map((item) => renamed(item, rename));
  if (typeof value !== 'object' || value === null) return value;
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return Object.fromEntries(
    members.map(([name, member]) => [rename(name), renamed(member, rename)]),
  );
}
