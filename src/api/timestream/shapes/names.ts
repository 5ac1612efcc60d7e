/** Names of databases and tables, and the members that all List operations share. */

import { LIST_PAGE_MAX, NAME_LENGTH_MAX, NAME_LENGTH_MIN } from '../../../base/limits/catalog.ts';
import type { PageRequest } from '../../../catalog/api.ts';
import { integer, required, text } from './shape.ts';

const NAME_RULES = { max: NAME_LENGTH_MAX, pattern: '[a-zA-Z0-9_.-]+' };

/** The name of a database or table to create. */
export const NEW_NAME = required(text({ min: NAME_LENGTH_MIN, ...NAME_RULES }));

/** Like NEW_NAME, but it may be one of the short names that SQL and line protocol create. */
export const TARGET_NAME = required(text({ min: 1, ...NAME_RULES }));

/** The name of an existing database or table. A name that cannot exist is simply not found. */
export const NAME = required(text({ min: 1 }));

export const PAGE = { NextToken: text(), MaxResults: integer({ min: 1, max: LIST_PAGE_MAX }) };

export function pageRequest(members: {
  readonly NextToken: string | undefined;
  readonly MaxResults: number | undefined;
}): PageRequest {
  const { NextToken: token, MaxResults: max } = members;
  return { ...(token && { token }), ...(max !== undefined && { max }) };
}
