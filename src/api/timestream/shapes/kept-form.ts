/**
 * Structures of requests that the catalog keeps as they are, so that descriptions return them
 * unchanged: the same members, but with a small first letter.
 */
import type { JsonObject, JsonValue } from '../../../http/json.ts';

/** Turns what a shape has read into the catalog's form. */
export function keptForm<Kept>(members: object): Kept {
  return renamed(members as JsonObject, (name) =>
    name.replace(/^./, (first) => first.toLowerCase()),
  ) as Kept;
}

/** Turns the catalog's form into that of the API. */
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
