/** What other folders may use of the server for clients of AWS. */
export { ApiServer, type ApiServerOptions } from './api-server.ts';
export { Gateway } from './gateway.ts';
export { iamApi } from './iam/iam.ts';
export { QueryDoor } from './iam/query-door.ts';
export { STS } from './iam/sts.ts';
export { type MemberDoors, memberRoutes, partsRoute } from './member-routes.ts';
export { gatewayMetrics, type WireMetrics, wireMetrics, writeThreadCounter } from './metrics.ts';
export type { Handler } from './operation.ts';
export { describeEndpoints } from './operations/describe-endpoints.ts';
export { query } from './operations/query.ts';
export { makeOperations } from './operations/table.ts';
export { writeRecords } from './operations/write-records.ts';
export type { OtherDoor } from './other-door.ts';
export { queriesAtMembers } from './queries-at-members.ts';
export { S3Door } from './s3/s3-door.ts';
export { authorizationInHeader } from './sigv4/authorization.ts';
export { SignatureVerifier } from './sigv4/sigv4.ts';
export { WriteThreads } from './write-threads/write-threads.ts';
