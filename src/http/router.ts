/**
 * Finds the route of a request by its method and its whole path. Paths are compared as received:
 * they are neither decoded nor normalised, and a prefix or a suffix of a path never matches.
 */
import type { HttpRoute } from '../host/http-route.ts';

type RoutesByMethod = Map<string, HttpRoute>;

interface Template {
  readonly segments: readonly string[];
  readonly routes: RoutesByMethod;
}

export class Router {
  readonly #literal = new Map<string, RoutesByMethod>();
  /** Paths that have `{parameters}`. */
  readonly #templates: Template[] = [];

  constructor(routes: readonly HttpRoute[]) {
    const byPath = new Map<string, RoutesByMethod>();
    for (const route of routes) {
      byPath.set(route.path, (byPath.get(route.path) ?? new Map()).set(route.method, route));
    }
    for (const [path, byMethod] of byPath) {
      if (path.includes('{')) this.#templates.push({ segments: path.split('/'), routes: byMethod });
      else this.#literal.set(path, byMethod);
    }
  }

  /** A HEAD request gets the route for GET. */
  find(method = 'GET', url = '/'): HttpRoute | undefined {
    return this.#routesOf(url)?.get(method === 'HEAD' ? 'GET' : method);
  }

  /** Whether the path has a route for any method. */
  hasPath(url = '/'): boolean {
    return this.#routesOf(url) !== undefined;
  }

  #routesOf(url: string): RoutesByMethod | undefined {
    const [path = '/'] = url.split('?', 1);
    const literal = this.#literal.get(path);
    if (literal !== undefined) return literal;
    const given = path.split('/');
    return this.#templates.find(({ segments }) => matches(segments, given))?.routes;
  }
}

function matches(template: readonly string[], given: readonly string[]): boolean {
  return (
    template.length === given.length &&
    template.every((segment, at) =>
      segment.startsWith('{') ? given[at] !== '' : given[at] === segment,
    )
  );
}
