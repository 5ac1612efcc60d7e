/** The routes of all non-AWS protocols. They exist from startup, and accept writes once opened. */

import type { AuditLog } from '../../access/api.ts';
import type { Catalog } from '../../catalog/api.ts';
import { type Clock, systemClock } from '../../host/clock.ts';
import { systemTimers } from '../../host/timers.ts';
import type { BufferedRoute } from '../../http/buffered-route.ts';
import type { Route } from '../../http/route.ts';
import type { Ingest } from '../../ingest/api.ts';
import type { QueryService } from '../../statements/api.ts';
import { influxEndpoints } from '../influx/endpoints.ts';
import { pingAndQueryRoutes } from '../influx/ping-and-query.ts';
import { otherMethodRoutes, otherSignalRoutes, otlpEndpoint } from '../otlp/endpoints.ts';
import { prometheusEndpoints } from '../prometheus/endpoints.ts';
import { promqlRoutes } from '../prometheus/query-routes.ts';
import { resultRoutes } from '../results/endpoint.ts';
import { trinoRoutes } from '../trino/endpoints.ts';
import type { Access } from './access.ts';
import type { EndpointMetrics } from './metrics.ts';
import { NameRecounts } from './name-recounts.ts';
import { type EndpointContext, type EndpointDeps, endpointRoute } from './protocol-endpoint.ts';
import { RequestIdentities } from './request-identities.ts';
import { TableMaker } from './table-maker.ts';
import { WriteQueues } from './write-queues.ts';

export interface OpenOptions {
  readonly catalog: Catalog;
  readonly ingest: Ingest;
  readonly clock: Clock;
  readonly queries: QueryService;
  readonly rules: EndpointDeps['rules'];
  /** The region of automatically created databases. */
  readonly region: string;
  readonly auditLog: AuditLog;
}

export class ProtocolEndpoints {
  readonly routes: readonly BufferedRoute[];
  readonly #deps: EndpointContext;
  #forAccount: ((accountId: string) => EndpointDeps) | undefined;

  constructor(options: { readonly access: Access; readonly metrics: EndpointMetrics }) {
    const deps = { ...options, forAccount: (id: string) => this.#forAccount?.(id) };
    this.#deps = deps;
    const endpoints = [...influxEndpoints(), ...prometheusEndpoints(), otlpEndpoint()];
    this.routes = [
      ...endpoints.map((endpoint) => endpointRoute(endpoint, deps)),
      ...otherSignalRoutes(),
      ...otherMethodRoutes(),
      ...pingAndQueryRoutes(deps),
      ...trinoRoutes(deps),
      ...promqlRoutes(deps),
    ];
  }

  /** Returns the routes that stream results. Their `access` accepts signatures as well. */
  resultRoutes(access: Access): readonly Route[] {
    return resultRoutes({ ...this.#deps, access });
  }

  /** Starts accepting writes. Until then, requests get 503. */
  open({ region, auditLog, catalog: whole, ...deps }: OpenOptions): void {
    const shared = {
      ...deps,
      identities: new RequestIdentities(deps.clock),
      queues: new WriteQueues({ clock: systemClock, timers: systemTimers }),
    };
    const accounts = new Map<string, EndpointDeps>();
    this.#forAccount = (accountId) => {
      const cached = accounts.get(accountId);
      if (cached !== undefined) return cached;
      const catalog = whole.forAccount(accountId);
      const names = new NameRecounts({ ...deps, catalog });
      const account = {
        ...shared,
        catalog,
        names,
        tables: new TableMaker(catalog, region, auditLog),
      };
      accounts.set(accountId, account);
      return account;
    };
  }
}
