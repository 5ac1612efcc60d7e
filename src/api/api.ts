/**
 * The APIs that clients speak: Timestream, S3, IAM, InfluxDB, Prometheus, OTLP, Trino and Iceberg.
 */

export { CellForwarder } from './cells/cell-forwarder.ts';
export { cellRoute } from './cells/cell-route.ts';
export { Access } from './common/access.ts';
export { endpointMetrics } from './common/metrics.ts';
export { ProtocolEndpoints } from './common/protocol-endpoints.ts';
export { iamApi } from './iam/iam.ts';
export { isQueryApiCall, QueryApiEndpoint } from './iam/query-api-endpoint.ts';
export { STS } from './iam/sts.ts';
export { IcebergCatalog } from './iceberg/iceberg-catalog.ts';
export { GivenFiles } from './iceberg/served-files.ts';
export { TableKeys } from './iceberg/table-keys.ts';
export { TableSnapshots } from './iceberg/table-snapshots.ts';
export { otlpGatewayRoute } from './otlp/endpoints.ts';
export { decodeMetricSeries } from './prometheus/series-labels.ts';
export { decompressSnappy } from './prometheus/snappy.ts';
export { isS3Request, mayBeUnsignedS3Request } from './s3/request-match.ts';
export { S3Endpoint } from './s3/s3-endpoint.ts';
export { forwardingQueryService } from './timestream/forwarding-query-service.ts';
export { Gateway } from './timestream/gateway.ts';
export {
  type MemberHandlers,
  memberRoutes,
  type ServingPeer,
  type WorkerHandlers,
  workerRoutes,
} from './timestream/member-routes.ts';
export type { Handler } from './timestream/operation.ts';
export { describeEndpoints } from './timestream/operations/describe-endpoints.ts';
export { query } from './timestream/operations/query.ts';
export { makeOperations } from './timestream/operations/table.ts';
export { writeRecords } from './timestream/operations/write-records.ts';
export { createTableRequest } from './timestream/shapes/table.ts';
export type { CallToMain, CallToThread } from './timestream/threads/call-messages.ts';
export { ThreadCalls, type ThreadCallsDeps } from './timestream/threads/thread-calls.ts';
export { ThreadEndpoint } from './timestream/threads/thread-endpoint.ts';
export { ThreadOperations } from './timestream/threads/thread-operations.ts';
export {
  isSignedForTimestream,
  isTimestreamCall,
  TimestreamEndpoint,
} from './timestream/timestream-endpoint.ts';
