/** The operator's pages and routes, as `server` uses them. */

export type { ResettableServer } from './clock-routes.ts';
export { clockRoutes } from './clock-routes.ts';
export { consoleRoutes } from './console-pages.ts';
export type { Finding } from './findings.ts';
export { operateRoutes, Readiness } from './pages.ts';
