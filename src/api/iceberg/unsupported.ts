/** The operations of Iceberg's REST specification that the catalog rejects, each by its name. */
import type { BufferedRoute } from '../../http/buffered-route.ts';
import { notSupported } from './responses.ts';

export const NAMESPACE = '/v1/namespaces/{namespace}';
export const TABLE = `${NAMESPACE}/tables/{table}`;
const VIEW = `${NAMESPACE}/views/{view}`;

/** The methods and paths of operations, by the reason for which they are rejected. */
const UNSUPPORTED: Readonly<
  Record<string, Readonly<Record<string, readonly [BufferedRoute['method'], string]>>>
> = {
  'This catalog can only be read.': {
    createNamespace: ['POST', '/v1/namespaces'],
    dropNamespace: ['DELETE', NAMESPACE],
    updateProperties: ['POST', `${NAMESPACE}/properties`],
    createTable: ['POST', `${NAMESPACE}/tables`],
    registerTable: ['POST', `${NAMESPACE}/register`],
    updateTable: ['POST', TABLE],
    dropTable: ['DELETE', TABLE],
    unregisterTable: ['POST', `${TABLE}/unregister`],
    renameTable: ['POST', '/v1/tables/rename'],
    commitTransaction: ['POST', '/v1/transactions/commit'],
  },
  'Clients plan their scans themselves.': {
    planTableScan: ['POST', `${TABLE}/plan`],
    fetchPlanningResult: ['GET', `${TABLE}/plan/{plan-id}`],
    cancelPlanning: ['DELETE', `${TABLE}/plan/{plan-id}`],
    fetchScanTasks: ['POST', `${TABLE}/tasks`],
  },
  'Use the credentials that come with the table.': {
    signRequest: ['POST', `${TABLE}/sign`],
  },
  'This catalog has no Iceberg views. Materialized views are listed as tables.': {
    listViews: ['GET', `${NAMESPACE}/views`],
    createView: ['POST', `${NAMESPACE}/views`],
    registerView: ['POST', `${NAMESPACE}/register-view`],
    // This also rejects viewExists, whose response has no body.
    loadView: ['GET', VIEW],
    replaceView: ['POST', VIEW],
    dropView: ['DELETE', VIEW],
    renameView: ['POST', '/v1/views/rename'],
  },
  'This catalog has no functions.': {
    listFunctions: ['GET', `${NAMESPACE}/functions`],
    loadFunction: ['GET', `${NAMESPACE}/functions/{function}`],
  },
};

/** The routes reject every request before its body is read. */
export function unsupportedRoutes(): readonly BufferedRoute[] {
  return Object.entries(UNSUPPORTED).flatMap(([reason, operations]) =>
    Object.entries(operations).map(([name, [method, path]]) => {
      const reject = () => notSupported(`The operation ${name} is not supported. ${reason}`);
      return { method, path, admit: reject, handle: reject };
    }),
  );
}
