/**
 * Routes for other cluster members (cluster/peers.ts, cluster/cluster-readers.ts). They receive
 * rows for locally owned shards, calls about local queries, and fragments of remote queries. Every
 * request but a probe must carry this process's token (cluster/member-token.ts).
 */
import type { CallerOf } from '../../access/api.ts';
import type { ShardId, TableId } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';
import { REMOTE_LOAD_BYTES_MAX } from '../../base/limits/bulk.ts';
import { SENT_ROWS_BYTES_MAX } from '../../base/limits/cluster.ts';
import { LOG_ENTRY_BYTES_MAX } from '../../base/limits/substrate.ts';
import {
  COMMON_ROWS_VERSION,
  encodeOutcomes,
  ForwardedBatches,
  MEMBER_BATCH_PATH,
  MEMBER_CALL_PATH,
  MEMBER_COMPACTION_PATH,
  MEMBER_FRAGMENTS_PATH,
  MEMBER_PROBE_PATH,
  MEMBER_ROWS_PATH,
  MEMBER_TOKEN_HEADER,
  MEMBER_WRITE_PATH,
  outcomesToJson,
  type ReadFragments,
  readSettings,
  serveCommonRequest,
  serveFragments,
  TOKEN_REFUSAL,
} from '../../cluster/api.ts';
import type { ProbeOutcome } from '../../host/network/probes.ts';
import type { BufferedRoute, HttpPage, RequestHead } from '../../http/buffered-route.ts';
import { errorResponse, unknownOperation } from '../../http/respond.ts';
import type { Ingest, RecordBatch } from '../../ingest/api.ts';
import { FRAGMENT_FORMAT } from '../../operators/api.ts';
import type { Operation } from './operation.ts';
import { WriteRecordsDecoder } from './write-records/decoder.ts';
import { mergeRecords } from './write-records/merge.ts';

/** Handlers for requests from other members. Each is absent until the server can serve it. */
export interface MemberHandlers {
  readonly callerOf: CallerOf;
  ingest?: Ingest;
  operations?: readonly Operation[];
  readFragments?: ReadFragments;
}

/** What the routes need to know about the process that serves them. */
export interface ServingPeer {
  /** Whether a request with this token comes from a process of the cluster. */
  accepts(token: string | undefined): boolean;
  /** The name in its heartbeats, once it is known. */
  name: string | undefined;
  isReady(): boolean;
}

const JSON_TYPE = 'application/json';
const BYTES_TYPE = 'application/octet-stream';

export function memberRoutes(
  handlers: MemberHandlers,
  self: ServingPeer,
): readonly BufferedRoute[] {
  const batches = new ForwardedBatches();
  const decoder = new WriteRecordsDecoder({ allowsEmptyStrings: true });
  return [
    probeRoute(self),
    fragmentsRoute(handlers, self),
    route(self, MEMBER_ROWS_PATH, async (body, { query }, signal) => {
      checkVersion(query.get('version'), COMMON_ROWS_VERSION);
      const reading = serveCommonRequest(body, signal(), opened(handlers.readFragments));
      return await readPage(reading, signal());
    }),
    {
      ...route(self, MEMBER_BATCH_PATH, async (body, { query }) =>
        page(encodeOutcomes(await write(handlers, batches.decode(body), query)), BYTES_TYPE),
      ),
      bodyBytesMax: LOG_ENTRY_BYTES_MAX,
    },
    route(self, MEMBER_WRITE_PATH, async (body, { query }) =>
      page(outcomesToJson(await write(handlers, mergeRecords(decoder.decode(body), 0), query))),
    ),
    route(self, MEMBER_CALL_PATH, async (body, head, signal) =>
      page(await call(handlers, body, { ...head, signal })),
    ),
  ];
}

async function write({ ingest }: MemberHandlers, batch: RecordBatch, query: URLSearchParams) {
  const table = Number(query.get('table')) as TableId;
  const shards = new Set(query.get('shards')?.split(',').map(Number) as ShardId[]);
  readSettings(query, batch.settings);
  return await opened(ingest)
    .writeShards(batch, { table, shards })
    .finally(() => batch.release());
}

export interface WorkerHandlers extends Pick<MemberHandlers, 'readFragments'> {
  compact?: (request: Uint8Array, signal: AbortSignal) => Promise<Uint8Array>;
}

/** The only routes that a worker has (cluster/cluster-readers.ts). */
export function workerRoutes(
  handlers: WorkerHandlers,
  self: ServingPeer,
): readonly BufferedRoute[] {
  const compaction = route(self, MEMBER_COMPACTION_PATH, async (body, { query }, signal) => {
    checkVersion(query.get('format'), String(FRAGMENT_FORMAT));
    return await readPage(opened(handlers.compact)(body, signal()), signal());
  });
  // Besides the rows of a load, a request has the entries of the objects that they overlap.
  const bodyBytesMax = 2 * REMOTE_LOAD_BYTES_MAX;
  return [probeRoute(self), fragmentsRoute(handlers, self), { ...compaction, bodyBytesMax }];
}

/** It needs no token, because a gateway that has lost NATS knows only outdated ones. */
function probeRoute(self: ServingPeer): BufferedRoute {
  const outcomeFor = (name: string | null): ProbeOutcome => {
    if (name !== self.name) return 'unreachable';
    return self.isReady() ? 'ready' : 'unready';
  };
  return {
    method: 'POST',
    path: MEMBER_PROBE_PATH,
    handle: (_, { query }) => page(outcomeFor(query.get('name')), 'text/plain'),
  };
}

function fragmentsRoute(handlers: WorkerHandlers, self: ServingPeer): BufferedRoute {
  const read: BufferedRoute['handle'] = async (body, { query }, signal) => {
    checkVersion(query.get('format'), String(FRAGMENT_FORMAT));
    return await readPage(serveFragments(body, signal(), opened(handlers.readFragments)), signal());
  };
  return { ...route(self, MEMBER_FRAGMENTS_PATH, read), bodyBytesMax: SENT_ROWS_BYTES_MAX };
}

/** The requester hangs up when its query is cancelled, which is no failure of this process. */
async function readPage(reading: Promise<Uint8Array>, signal: AbortSignal): Promise<HttpPage> {
  try {
    return page(await reading, BYTES_TYPE);
  } catch (error) {
    if (!signal.aborted) throw error;
    throw new ServiceError('ServiceUnavailableException', 'The request was cancelled.');
  }
}

/** Rejects requests in another format version, which would be misread. */
function checkVersion(form: string | null, known: string): void {
  if (form === known) return;
  throw new ServiceError('ServiceUnavailableException', `This process knows form ${known}.`);
}

function route(self: ServingPeer, path: string, handle: BufferedRoute['handle']): BufferedRoute {
  return {
    method: 'POST',
    path,
    handle,
    admit({ headers }) {
      if (self.accepts(headers[MEMBER_TOKEN_HEADER])) return undefined;
      // The sender may have the token of this process's predecessor, and will then try again.
      return errorPage(new ServiceError('ServiceUnavailableException', TOKEN_REFUSAL));
    },
    formatError: errorPage,
  };
}

function opened<T>(handler: T | undefined): T {
  if (handler !== undefined) return handler;
  throw new ServiceError('ServiceUnavailableException', 'The member is starting.');
}

async function call(
  { operations, callerOf }: MemberHandlers,
  body: Uint8Array,
  { query, headers, signal }: RequestHead & { readonly signal: () => AbortSignal },
): Promise<string | Uint8Array> {
  const operation = opened(operations).find(({ name }) => name === query.get('operation'));
  if (operation === undefined) throw unknownOperation();
  const origin = {
    region: query.get('region') ?? '',
    address: query.get('address') ?? '',
    forwardedFor: query.get('forwardedFor') ?? undefined,
    scheme: query.get('scheme') === 'https' ? ('https' as const) : ('http' as const),
  };
  const caller = await callerOf(query.get('accessKeyId') ?? '', origin);
  const result = await operation.run(body, {
    requestId: '',
    caller,
    accountId: caller.accountId,
    ...origin,
    host: headers['host'] ?? '',
    userAgent: '',
    isForwarded: true,
    // The forwarding member disconnects when its client does.
    signal,
  });
  if (typeof result === 'string' || result instanceof Uint8Array) return result;
  const whole = Buffer.concat(
    result.parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part)),
  );
  result.release?.();
  return whole;
}

function page(body: string | Uint8Array, contentType = JSON_TYPE): HttpPage {
  return { status: 200, contentType, body };
}

function errorPage(thrown: unknown): HttpPage {
  const { status, body } = errorResponse(thrown);
  return { status, contentType: JSON_TYPE, body };
}
