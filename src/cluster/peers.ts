/**
 * Forwards requests to other members over HTTP: rows go to their shard's owner, and calls about a
 * query go to the member that runs it.
 *
 *   POST <member>/member/batch?table=7&shards=1,4   records ──► outcome of each
 *   POST <member>/member/call?operation=Query       client request ──► response
 *
 * If an owner does not respond, it may or may not have stored the rows. They are resent to the
 * shard's current owner. This is idempotent: the version rule accepts rows that are already stored.
 * The abandoned attempt is fenced (write-fence.ts).
 */
import type { ShardId, TableId } from '../base/brand.ts';
import type { Origin } from '../base/caller.ts';
import { SERVICE_ERRORS, ServiceError, type ServiceErrorName } from '../base/errors.ts';
import {
  FORWARDED_CALL_MS_MAX,
  FORWARDED_WRITE_MS_MAX,
  QUERY_SILENCE_MS_MAX,
  SHARD_WATCH_MS,
} from '../base/limits/cluster.ts';
import { RECORDS_PER_WRITE_MAX } from '../base/limits/write.ts';
import type { Catalog } from '../catalog/api.ts';
import type { HttpPost, HttpPostResponse } from '../host/network/http-post.ts';
import { abortAfter, type Timers } from '../host/timers.ts';
import type {
  OtherOwners,
  PartialOutcomes,
  RecordBatch,
  RecordOutcome,
  RecordsLeft,
  ShardRows,
  WriteSettings,
} from '../ingest/api.ts';
import { BATCH_FORMAT, decodeOutcomes, encodeBatch, MEMBER_BATCH_PATH } from './forwarded-batch.ts';
import { batchToJson, MEMBER_WRITE_PATH, outcomesFromJson } from './forwarded-json.ts';
import { settingsQuery } from './forwarded-settings.ts';
import type { MemberProbes } from './member-probes.ts';
import { memberTag, tagOf } from './member-tag.ts';
import { TOKEN_REFUSAL } from './member-token.ts';
import type { Member, Members } from './members.ts';
import { postWhileAlive } from './post-while-alive.ts';
import { newAttempt, type WriteFence } from './write-fence.ts';

export const MEMBER_CALL_PATH = '/member/call';

const OK = 200;

const BINARY = {
  path: MEMBER_BATCH_PATH,
  recordsMax: Infinity,
  encode: encodeBatch,
  outcomesOf: decodeOutcomes,
};
/** Ingest sends the records beyond the maximum in its next attempt. */
const FORMER = {
  path: MEMBER_WRITE_PATH,
  recordsMax: RECORDS_PER_WRITE_MAX,
  encode: batchToJson,
  outcomesOf: outcomesFromJson,
};

/** The client whose call is forwarded. */
export interface Client extends Origin {
  readonly accessKeyId: string;
}

export interface PeersOptions {
  readonly members: Members;
  readonly catalog: Catalog;
  readonly timers: Timers;
  readonly fence: WriteFence;
  readonly probes: Pick<MemberProbes, 'reaches'>;
  readonly post: HttpPost;
  /** Stores rows for shards that this member acquired after the rows were routed. */
  readonly takeHere: (batch: RecordBatch, rows: ShardRows) => Promise<readonly RecordOutcome[]>;
}

/** The records of a request for one owner. */
interface OwnerBatch {
  readonly table: TableId;
  readonly shards: ShardId[];
  readonly records: number[];
}

export class Peers implements OtherOwners {
  readonly #options: PeersOptions;

  constructor(options: PeersOptions) {
    this.#options = options;
  }

  async write(
    batch: RecordBatch,
    { table, records }: RecordsLeft,
  ): Promise<readonly PartialOutcomes[]> {
    const { catalog, timers } = this.#options;
    const byOwner = new Map<string | undefined, OwnerBatch>();
    for (const [shard, own] of records) {
      const owner = catalog.state.owners.get(shard);
      const part = byOwner.get(owner) ?? { table, shards: [], records: [] };
      part.shards.push(shard);
      part.records.push(...own);
      byOwner.set(owner, part);
    }
    const sending = [...byOwner].map(([owner, part]) => this.#send(owner, batch, part));
    // The caller reuses the batch, so even a failure has to wait until nothing reads it.
    await Promise.allSettled(sending);
    const answers = await Promise.all(sending);
    const outcomes = answers.filter((response) => response !== undefined);
    // A failover is in progress, so an immediate retry would fail too.
    const isMoving = outcomes.length < answers.length || outcomes.some(hasAcceptedNothing);
    if (isMoving) await timers.sleep(SHARD_WATCH_MS);
    return outcomes;
  }

  checkFence({ fencingTokens }: WriteSettings): void {
    this.#options.fence.check(fencingTokens);
  }

  /** The other live members. */
  get others(): readonly Member[] {
    return this.#options.members.others;
  }

  /** Returns the member that runs or ran the query, or undefined if it is this one or unknown. */
  memberOf(queryId: string): Member | undefined {
    const { members } = this.#options;
    const tag = tagOf(queryId);
    if (tag === memberTag(members.self.name)) return undefined;
    return members.known.find(({ name }) => memberTag(name) === tag);
  }

  /** Tolerates a few seconds without signs of life, because no other member has the query. */
  async call(
    peer: Member,
    call: {
      readonly operation: string;
      readonly body: Uint8Array;
      readonly client: Client;
      /** Aborted when the client disconnects, which propagates the cancellation to the member. */
      readonly signal: AbortSignal;
    },
  ): Promise<Uint8Array> {
    const { forwardedFor, ...client } = call.client;
    const parameters = new URLSearchParams({ operation: call.operation, ...client });
    if (forwardedFor !== undefined) parameters.set('forwardedFor', forwardedFor);
    const { members, probes } = this.#options;
    let [waitedMs, silentMs] = [0, 0];
    const isAlive = (): boolean => {
      waitedMs += SHARD_WATCH_MS;
      silentMs = members.find(peer.name) && probes.reaches(peer) ? 0 : silentMs + SHARD_WATCH_MS;
      return silentMs <= QUERY_SILENCE_MS_MAX && waitedMs <= FORWARDED_CALL_MS_MAX;
    };
    const request = { ...call, peer, path: `${MEMBER_CALL_PATH}?${parameters}` };
    const response = await postWhileAlive(this.#options, request, isAlive).catch(() => undefined);
    if (response?.status === OK) return response.body;
    const text = `The query was at ${peer.name}, which does not answer. Run it again.`;
    throw (response && errorOf(response)) ?? new ServiceError('ServiceUnavailableException', text);
  }

  /** Returns undefined if the owner is unavailable or does not respond. */
  async #send(
    owner: string | undefined,
    batch: RecordBatch,
    { table, shards, records: wanted }: OwnerBatch,
  ): Promise<PartialOutcomes | undefined> {
    const { members, probes, catalog, timers, takeHere } = this.#options;
    if (owner === members.self.name) {
      const outcomes = await takeHere(batch, { table, shards: new Set(shards) });
      return { records: wanted, outcomes: wanted.map((record) => outcomes[record]!) };
    }
    const member = owner === undefined ? undefined : members.find(owner);
    if (member === undefined || !probes.reaches(member)) return undefined;
    const format = member.batchFormat === BATCH_FORMAT ? BINARY : FORMER;
    const records = wanted.slice(0, format.recordsMax);
    const body = format.encode(batch, records);
    const { settings } = batch;
    const target = `?table=${table}&shards=${shards.join(',')}${settingsQuery(settings)}`;
    const attempt = newAttempt(settings.fencingTokens);
    const path = `${format.path}${target}&tokens=${attempt.tokens}`;
    const signal = abortAfter(timers, FORWARDED_WRITE_MS_MAX);
    // A hung member never responds. Abort once a shard has a new owner, and retry there.
    const isOwner = (): boolean =>
      shards.every((shard) => catalog.state.owners.get(shard) === member.name);
    const response = await postWhileAlive(
      this.#options,
      { peer: member, path, body, signal },
      () => members.find(member.name) !== undefined && isOwner(),
    ).catch(() => undefined);
    if (response?.status === OK) return { records, outcomes: format.outcomesOf(response.body) };
    const error = response && errorOf(response);
    if (error === undefined) settings.fencingTokens = attempt.revoke(settings.fencingTokens);
    // An owner that is still starting answers that it is unavailable.
    if (error === undefined || error.name === 'ServiceUnavailableException') return undefined;
    throw error;
  }
}

function hasAcceptedNothing({ outcomes }: PartialOutcomes): boolean {
  return outcomes.every(({ kind }) => kind === 'elsewhere');
}

interface ErrorJson {
  readonly __type?: string;
  readonly message?: string;
}

/**
 * Converts another member's error response into the equivalent local error. Returns undefined if
 * the failure lies between the two processes, and so says nothing about the client's request: a
 * refused token, an unknown route, or the page of a proxy.
 */
function errorOf({ body }: HttpPostResponse): ServiceError | undefined {
  const { __type: type, message = '' } = parsedError(body.toString());
  const name = type?.split('#').at(-1) ?? '';
  if (!Object.hasOwn(SERVICE_ERRORS, name) || name === 'UnknownOperationException')
    return undefined;
  return message.startsWith(TOKEN_REFUSAL)
    ? undefined
    : new ServiceError(name as ServiceErrorName, message);
}

function parsedError(text: string): ErrorJson {
  try {
    return JSON.parse(text) ?? {};
  } catch {
    return {};
  }
}
