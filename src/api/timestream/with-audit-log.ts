/**
 * Writes into the log who has changed which resource, and who was refused (access/audit-log.ts).
 * Operations that change nothing are only logged when the caller may not call them. What another
 * member has passed on is in the log of that one, which the client has called.
 */
import type { AuditLog } from '../../access/api.ts';
import { databaseResource, tableResource } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import { isJsonObject, parseJson } from '../../http/json.ts';
import type { Handler, RequestContext } from './operation.ts';

const CHANGES = /^(Create|Complete|Update|Delete|Give|Tag|Untag|Execute|Resume)/;
/** A larger body has records, and its resource is not worth the time. */
const BODY_BYTES_MAX = 512 * 1024;

export function withAuditLog(operation: string, handler: Handler, auditLog: AuditLog): Handler {
  const isChange = CHANGES.test(operation);
  const deedOf = ({ accountId, caller, address, requestId }: RequestContext) => {
    return { operation, accountId, accessKeyId: caller.accessKeyId, address, requestId };
  };
  const refused = (error: unknown, body: Uint8Array, context: RequestContext): never => {
    const name = error instanceof ServiceError ? error.name : 'InternalServerException';
    if (!context.isForwarded && (isChange || name === 'AccessDeniedException')) {
      auditLog.refused(deedOf(context), name, () => resourceIn(body));
    }
    throw error;
  };
  if (!isChange) {
    return (body, context) =>
      handler(body, context).catch((error) => refused(error, body, context));
  }
  return async (body, context) => {
    // The body's memory may be used again when the answer is there.
    const resource = resourceIn(body);
    const answer = await handler(body, context).catch((error) => refused(error, body, context));
    auditLog.changed({ ...deedOf(context), resource });
    return answer;
  };
}

/** What a request is about, by the members that name resources; undefined if none does. */
function resourceIn(body: Uint8Array): string | undefined {
  if (body.length > BODY_BYTES_MAX) return undefined;
  const request = parsed(body);
  const text = (...names: readonly string[]): string | undefined => {
    return names.map((name) => request[name]).find((value) => typeof value === 'string');
  };
  const arn = text('ResourceARN', 'ScheduledQueryArn');
  if (arn !== undefined) return arn;
  const database = text('DatabaseName', 'TargetDatabaseName');
  const table = text('TableName', 'TargetTableName');
  if (database !== undefined) {
    return table === undefined ? databaseResource(database) : tableResource({ database, table });
  }
  const [name, task] = [text('Name'), text('TaskId')];
  if (name !== undefined) return `scheduled-query/${name}`;
  return task && `batch-load-task/${task}`;
}

function parsed(body: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    const request = parseJson(Buffer.from(body).toString());
    return isJsonObject(request) ? request : {};
  } catch {
    return {};
  }
}
