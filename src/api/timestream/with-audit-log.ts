/**
 * Records changes and denials in the audit log (access/audit-log.ts). Read-only operations are
 * logged only when denied. A forwarded request is logged by the member that the client called.
 */
import type { AuditLog } from '../../access/api.ts';
import { databaseResource, tableResource } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import { isJsonObject, parseJson } from '../../http/json.ts';
import type { Handler, RequestContext } from './operation.ts';

const CHANGES = /^(Create|Complete|Update|Delete|Give|Tag|Untag|Execute|Resume)/;
/** A larger body contains records, and is not worth parsing just to find its resource. */
const BODY_BYTES_MAX = 512 * 1024;

export function withAuditLog(operation: string, handler: Handler, auditLog: AuditLog): Handler {
  const isChange = CHANGES.test(operation);
  const auditEventOf = ({ accountId, caller, address, requestId }: RequestContext) => {
    return { operation, accountId, accessKeyId: caller.accessKeyId, address, requestId };
  };
  const refused = (error: unknown, body: Uint8Array, context: RequestContext): never => {
    const name = error instanceof ServiceError ? error.name : 'InternalServerException';
    if (!context.isForwarded && (isChange || name === 'AccessDeniedException')) {
      auditLog.refused(auditEventOf(context), name, () => resourceIn(body));
    }
    throw error;
  };
  if (!isChange) {
    return (body, context) =>
      handler(body, context).catch((error) => refused(error, body, context));
  }
  return async (body, context) => {
    // The body's buffer may be reused once the response is ready.
    const resource = resourceIn(body);
    const response = await handler(body, context).catch((error) => refused(error, body, context));
    auditLog.changed({ ...auditEventOf(context), resource });
    return response;
  };
}

/** The resource that a request's fields name, or undefined if they name none. */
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
