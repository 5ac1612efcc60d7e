/**
 * Each cluster member runs its own queries and rejects its own records. SHOW QUERIES and
 * ListRejections therefore fan out to all members, whichever member or gateway receives them.
 */
import type { Member, Peers } from '../../cluster/api.ts';
import type { ReplyBody } from '../../http/send-reply.ts';
import type { Handler, RequestContext } from './operation.ts';

/** An unresponsive member's rows are omitted. */
const RESPONSE_MS_MAX = 2000;
/** A longer statement cannot be SHOW QUERIES. */
const BODY_BYTES_MAX = 4096;
const SHOW_QUERIES =
  /"QueryString"\s*:\s*"(?:\s|\\[nrt])*SHOW(?:\s|\\[nrt])+QUERIES(?:[\s;]|\\[nrt])*"/i;

interface Page {
  readonly Rows: readonly unknown[];
}

export function fanOut(operation: string, handler: Handler, peers: Peers): Handler {
  return async (body, context) => {
    const isFannedOut = operation !== 'Query' || isShowQueries(body);
    if (!isFannedOut || context.isForwarded) return await handler(body, context);
    const [own, ...others] = await Promise.all([
      handler(body, context).then(pageOf),
      ...peers.others.map((member) => callMember(member, { operation, body, context, peers })),
    ]);
    return JSON.stringify({ ...own, Rows: [own, ...others].flatMap((page) => page.Rows) });
  };
}

/** Other statements run on a single member. */
function isShowQueries(body: Uint8Array): boolean {
  return body.length <= BODY_BYTES_MAX && SHOW_QUERIES.test(Buffer.from(body).toString());
}

async function callMember(
  member: Member,
  request: {
    readonly operation: string;
    readonly body: Uint8Array;
    readonly context: RequestContext;
    readonly peers: Peers;
  },
): Promise<Page> {
  const { operation, body, context, peers } = request;
  const { caller, region, address, scheme } = context;
  const { accessKeyId, origin } = caller;
  const client = { accessKeyId, region, address, forwardedFor: origin?.forwardedFor, scheme };
  const signal = AbortSignal.any([context.signal(), AbortSignal.timeout(RESPONSE_MS_MAX)]);
  try {
    return pageOf(await peers.call(member, { operation, body, client, signal }));
  } catch {
    return { Rows: [] };
  }
}

function pageOf(body: ReplyBody): Page {
  if (typeof body === 'string') return JSON.parse(body);
  if (body instanceof Uint8Array) return JSON.parse(Buffer.from(body).toString());
  const text = body.parts.map((part) => Buffer.from(part as Uint8Array).toString()).join('');
  body.release?.();
  return JSON.parse(text);
}
