/**
 * Public interface of the cluster module: shard ownership, write forwarding, and consistent reads.
 */
export { CatalogBarrier } from './catalog-barrier.ts';
export { isSkewed } from './clock-differences.ts';
export {
  announceWorker,
  ClusterReaders,
  MEMBER_COMPACTION_PATH,
  MEMBER_FRAGMENTS_PATH,
  type ReadFragments,
  serveFragments,
} from './cluster-readers.ts';
export { COMMON_ROWS_VERSION, MEMBER_ROWS_PATH, serveCommonRequest } from './common-rows.ts';
export { forgetMember, serveForgetting } from './forget-member.ts';
export { encodeOutcomes, ForwardedBatches, MEMBER_BATCH_PATH } from './forwarded-batch.ts';
export { MEMBER_WRITE_PATH, outcomesToJson } from './forwarded-json.ts';
export { readSettings } from './forwarded-settings.ts';
export { missedBy } from './health-reports.ts';
export { MemberChoice } from './member-choice.ts';
export { MemberHealth, type ProbedStore } from './member-health.ts';
export { MEMBER_PROBE_PATH } from './member-probes.ts';
export { memberTag } from './member-tag.ts';
export {
  isSameToken,
  MEMBER_TOKEN_HEADER,
  newMemberToken,
  sharedMemberToken,
  TOKEN_REFUSAL,
} from './member-token.ts';
export { type KnownMember, MEMBER_ROLE, type Member, Members } from './members.ts';
export {
  MEMBER_CALL_PATH,
  Peers,
  type PeersOptions,
} from './peers.ts';
export { ReadBarrier } from './read-barrier.ts';
export { isMeantFor, membersFor, WORKLOADS, type Workload } from './roles.ts';
export { ShardController } from './shard-controller.ts';
export { raiseShardCount } from './shard-count.ts';
export { ShardLoads } from './shard-loads.ts';
export { ShardReplicas } from './shard-replicas.ts';
export { type NamedTable, serveTableShards } from './table-shards.ts';
export { newAttempt, WriteFence } from './write-fence.ts';
