/**
 * The routing tables: the endpoints that each kind of process serves on its port.
 *
 * Each table is in order of precedence, so the first route that matches gets the request
 * (http/router.ts). A request that matches none gets 404.
 */
import {
  isQueryApiCall,
  isS3Request,
  isSignedForTimestream,
  isTimestreamCall,
  mayBeUnsignedS3Request,
  otlpGatewayRoute,
} from '../../api/api.ts';
import { type BufferedRoute, buffered } from '../../http/buffered-route.ts';
import type { Route, RouteHandler } from '../../http/route.ts';

export interface Endpoints {
  readonly timestream: RouteHandler;
  readonly s3: RouteHandler;
  readonly sts: RouteHandler;
  readonly iam: RouteHandler;
  /** Forwards a request to a member. */
  readonly proxy: RouteHandler;
  /** /health, /ready and /metrics. */
  readonly monitoring: readonly BufferedRoute[];
  /** / and /console. */
  readonly console: readonly BufferedRoute[];
  /**
   * InfluxDB (/write, /query, /ping…), Prometheus (/api/v1/…), OTLP (/v1/metrics…) and Trino
   * (/v1/statement…).
   */
  readonly protocols: readonly BufferedRoute[];
  /** /v1/query, which streams results as Arrow or Parquet. */
  readonly results: readonly Route[];
  /** /v1/config, /v1/namespaces and the other paths of the Iceberg REST catalog. */
  readonly iceberg: readonly BufferedRoute[];
  /** /member/…, which only other members call. Empty for a single server. */
  readonly cluster: readonly BufferedRoute[];
  /** /clock and /reset. Empty without `--clock manual`. */
  readonly manualClock: readonly BufferedRoute[];
}

/** A single server, or a member of a cluster. */
export function memberRouteTable(
  endpoints: Omit<Endpoints, 'proxy'>,
  { isAuthenticated }: { readonly isAuthenticated: boolean },
): readonly Route[] {
  const { timestream, s3, sts, iam } = endpoints;
  const unsignedS3: Route = { when: mayBeUnsignedS3Request, unknownPathsOnly: true, handler: s3 };
  return [
    // Nearly all requests are calls from Timestream SDKs, so they skip the other predicates.
    {
      when: (request) => isSignedForTimestream(request) && isTimestreamCall(request),
      handler: timestream,
    },
    // The service in the signature takes precedence over the path: a bucket may be called `health`.
    otherService(isS3Request, s3),
    otherService(isQueryApiCall('sts'), sts),
    otherService(isQueryApiCall('iam'), iam),
    // These calls are presigned, unsigned, or signed for an unknown service.
    { when: isTimestreamCall, handler: timestream },
    ...buffered(endpoints.cluster),
    ...buffered(endpoints.protocols),
    ...endpoints.results,
    ...buffered(endpoints.monitoring),
    ...buffered(endpoints.iceberg),
    ...buffered(endpoints.console),
    ...buffered(endpoints.manualClock),
    // With `--auth none`, S3 clients need not sign, so any other path may name a bucket.
    ...(isAuthenticated ? [] : [unsignedS3]),
  ];
}

/** A gateway reports its own health, and forwards everything else. */
export function gatewayRouteTable(
  endpoints: Pick<Endpoints, 'monitoring' | 'proxy'>,
): readonly Route[] {
  const { monitoring, proxy } = endpoints;
  return [...buffered(monitoring), otlpGatewayRoute(proxy), { handler: proxy }];
}

/** A worker reads fragments for members. It has no Timestream operations, so calls get 503. */
export function workerRouteTable(
  endpoints: Pick<Endpoints, 'cluster' | 'monitoring' | 'timestream'>,
): readonly Route[] {
  return [
    ...buffered(endpoints.cluster),
    ...buffered(endpoints.monitoring),
    { when: isTimestreamCall, handler: endpoints.timestream },
  ];
}

/** The only Timestream operation of a discovery server is DescribeEndpoints. */
export function discoveryRouteTable(
  endpoints: Pick<Endpoints, 'monitoring' | 'timestream'>,
): readonly Route[] {
  return [
    { when: isTimestreamCall, handler: endpoints.timestream },
    ...buffered(endpoints.monitoring),
  ];
}

/** A request that is signed for Timestream never goes to another AWS service. */
function otherService(matches: NonNullable<Route['when']>, handler: RouteHandler): Route {
  return { when: (request) => !isSignedForTimestream(request) && matches(request), handler };
}
