/**
 * Decides which handler gets a request: that of the first route in the table that matches it.
 *
 * Paths are compared as received. They are neither decoded nor normalised, and a prefix or a suffix
 * of a path never matches.
 */

import { assert } from '../base/assert.ts';
import type { HttpRequest } from './messages.ts';
import { pathOf } from './request-info.ts';
import type { Method, Route, RouteHandler } from './route.ts';

/** A route in a uniform shape, which keeps the lookup monomorphic. */
interface Entry {
  readonly method: Method | undefined;
  readonly matchesPath: ((path: string) => boolean) | undefined;
  readonly when: Route['when'] | undefined;
  readonly unknownPathsOnly: boolean;
  readonly handler: RouteHandler;
}

export class Router {
  readonly #entries: readonly Entry[];

  constructor(routes: readonly Route[]) {
    const keys = routes
      .filter(({ path, when }) => path !== undefined && when === undefined)
      .map(({ method, path }) => `${method} ${path}`);
    assert(new Set(keys).size === keys.length, 'no two routes have the same method and path');
    this.#entries = routes.map(({ method, path, when, unknownPathsOnly = false, handler }) => ({
      method,
      matchesPath: path === undefined ? undefined : pathMatcher(path),
      when,
      unknownPathsOnly,
      handler,
    }));
  }

  /** Returns undefined if no route matches. */
  find(request: HttpRequest): RouteHandler | undefined {
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    let path: string | undefined;
    let isKnownPath = false;
    for (const entry of this.#entries) {
      if (entry.unknownPathsOnly && isKnownPath) continue;
      if (entry.matchesPath !== undefined) {
        path ??= pathOf(request);
        if (!entry.matchesPath(path)) continue;
        isKnownPath = true;
      }
      if (meetsConditions(entry, method, request)) return entry.handler;
    }
    return undefined;
  }
}

function meetsConditions(entry: Entry, method: string | undefined, request: HttpRequest) {
  if (entry.method !== undefined && entry.method !== method) return false;
  return entry.when === undefined || entry.when(request);
}

function pathMatcher(template: string): (path: string) => boolean {
  if (!template.includes('{')) return (path) => path === template;
  const prefix = template.slice(0, template.indexOf('{'));
  const expected = template.split('/');
  return (path) => {
    if (!path.startsWith(prefix)) return false;
    const actual = path.split('/');
    return (
      actual.length === expected.length &&
      expected.every((segment, at) =>
        segment.startsWith('{') ? actual[at] !== '' : actual[at] === segment,
      )
    );
  };
}
