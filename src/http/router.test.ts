import type { IncomingMessage } from 'node:http';
import { expect, test } from 'vitest';
import type { Route } from './route.ts';
import { Router } from './router.ts';

/** Returns a function from a request line, such as `GET /a`, to the name of the route that matches. */
function routerOf(table: Readonly<Record<string, Omit<Route, 'handler'>>>) {
  const serve = async () => undefined;
  const router = new Router(
    Object.entries(table).map(([operation, route]) => ({
      ...route,
      handler: { operation, serve },
    })),
  );
  return (line: string, headers = {}) => {
    const [method, url] = line.split(' ');
    return router.find({ method, url, headers } as IncomingMessage)?.operation;
  };
}

const isSigned: Route['when'] = ({ headers }) => headers.authorization !== undefined;
const SIGNED = { authorization: 'any' };

test('the first route that matches wins, whatever its kind of condition', () => {
  const [signed, path] = [{ when: isSigned }, { path: '/a' }];
  expect(routerOf({ signed, path })('GET /a', SIGNED)).toBe('signed');
  expect(routerOf({ signed, path })('GET /a')).toBe('path');
  expect(routerOf({ path, signed })('GET /a', SIGNED)).toBe('path');
  expect(routerOf({ template: { path: '/{name}' }, path })('GET /a')).toBe('template');
});

test('a request must meet every condition of a route', () => {
  const find = routerOf({ all: { method: 'POST', path: '/a', when: isSigned }, rest: {} });
  expect(find('POST /a', SIGNED)).toBe('all');
  expect(find('POST /a')).toBe('rest');
  expect(find('POST /b', SIGNED)).toBe('rest');
  expect(find('PUT /a', SIGNED)).toBe('rest');
});

test('a route for GET also matches HEAD, and no other method', () => {
  const find = routerOf({ read: { method: 'GET', path: '/a' } });
  expect(['GET /a', 'HEAD /a', 'POST /a'].map((line) => find(line))).toEqual([
    'read',
    'read',
    undefined,
  ]);
});

test('paths are compared whole and as received, without the query string', () => {
  const find = routerOf({ literal: { path: '/a' }, template: { path: '/t/{name}/x' } });
  expect(find('GET /a?b=/c?d')).toBe('literal');
  expect(find('GET /t/n%2Fm/x?y')).toBe('template');
  const misses = ['/a/', '//a', '/A', '/%61', '/ab', '/t//x', '/t/n/m/x', '/t/n', '/t/n/x/'];
  expect(misses.filter((path) => find(`GET ${path}`))).toEqual([]);
});

test('a route for unknown paths does not get a known path with another method', () => {
  const find = routerOf({
    literal: { method: 'GET', path: '/a' },
    template: { method: 'GET', path: '/t/{name}' },
    unknown: { unknownPathsOnly: true },
  });
  expect(find('PUT /a')).toBeUndefined();
  expect(find('PUT /t/n')).toBeUndefined();
  expect(find('PUT /b')).toBe('unknown');
});

test('a table with two routes for the same method and path is a bug', () => {
  const route = { method: 'GET', path: '/a' } as const;
  expect(() => routerOf({ first: route, second: route })).toThrow(/same method and path/);
});
