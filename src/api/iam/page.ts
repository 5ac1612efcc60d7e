/** Helpers for IAM's list operations: marker-based pagination and time formatting. */
import { IamError } from '../../access/api.ts';
import { USERS_PAGE_MAX } from '../../base/limits/access.ts';
import type { Parameters } from './parameters.ts';

interface Page<Item> {
  readonly items: readonly Item[];
  readonly IsTruncated: boolean;
  /** The last item of this page. The next page starts after it, even if it has been deleted. */
  readonly Marker: string | undefined;
}

/** Returns a page of the items, in the order of their keys. */
export function pageOf<Item>(
  all: readonly Item[],
  keyOf: (item: Item) => string,
  parameters: Parameters,
): Page<Item> {
  const most = Number(parameters.text('MaxItems') ?? USERS_PAGE_MAX);
  if (!Number.isInteger(most) || most < 1 || most > USERS_PAGE_MAX) {
    throw new IamError('ValidationError', `MaxItems must be from 1 to ${USERS_PAGE_MAX}.`);
  }
  const marker = parameters.text('Marker');
  const left = all
    .filter((item) => marker === undefined || keyOf(item) > marker)
    .toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  const items = left.slice(0, most);
  const last = items.at(-1);
  const isTruncated = left.length > items.length;
  const Marker = isTruncated && last !== undefined ? keyOf(last) : undefined;
  return { items, IsTruncated: isTruncated, Marker };
}

/** A time as in 2026-01-31T12:00:00Z. */
export function isoSeconds(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19)}Z`;
}
