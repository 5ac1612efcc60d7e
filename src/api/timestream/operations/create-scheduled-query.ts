/** CreateScheduledQuery: rejected unless the query's result matches the target table. */

import { tableResource } from '../../../base/caller.ts';
import { validation } from '../../../base/errors.ts';
import { scheduledQueryArn } from '../../../catalog/api.ts';
import { stringifyExact } from '../../../http/json.ts';
import { targetError } from '../../../jobs/api.ts';
import { bindParameter } from '../../../query/parse/api.ts';
import type { Handler, Needs } from '../operation.ts';
import { requireReports } from '../require-reports.ts';
import { DEFINITION, definitionFrom } from '../shapes/scheduled-query.ts';
import { choice, readRequest, text } from '../shapes/shape.ts';
import { TAGS, tagsFrom } from '../shapes/tag.ts';
import { writableTable } from '../writable-table.ts';

const REQUEST = {
  ...DEFINITION,
  ClientToken: text({ min: 32, max: 128 }),
  Tags: TAGS,
  /** Timestream lacks this member. With it, a query cannot run before it has been disabled. */
  State: choice(['ENABLED', 'DISABLED']),
};
const RUNTIME = 'scheduled_runtime';
/** It has the parameter's type and length, so that error messages report correct positions. */
const SOME_RUNTIME = 'now()'.padEnd(`@${RUNTIME}`.length);

export function createScheduledQuery({
  catalog,
  queries,
  notifications,
}: Needs<'catalog' | 'queries' | 'notifications'>): Handler {
  return async (body, context) => {
    const { ClientToken, Tags, State, ...members } = readRequest(body, REQUEST);
    const tags = Tags && tagsFrom(Tags);
    context.caller.require('timestream:CreateScheduledQuery', '*', { tags });
    const definition = definitionFrom(members);
    requireReports(context.caller, definition.errorReportConfiguration.s3Configuration);
    const target = definition.targetConfiguration?.timestreamConfiguration;
    if (target === undefined) throw validation('A TargetConfiguration is needed.');
    const sql = bindParameter(definition.queryString, RUNTIME, SOME_RUNTIME);
    const { columns, parameters, isUnload } = await queries.prepare(sql, context.caller);
    if (isUnload) throw validation('A scheduled query cannot contain UNLOAD.');
    const [unknown] = parameters;
    if (unknown) throw validation(`The parameter @${unknown.name} is not @${RUNTIME}.`);
    const own = catalog.forAccount(context.accountId);
    const name = { database: target.databaseName, table: target.tableName };
    context.caller.require('timestream:WriteRecords', tableResource(name));
    const table = writableTable(own, name);
    const named = columns.map(({ name, type }) => ({
      name,
      type: 'ScalarType' in type ? type.ScalarType : undefined,
    }));
    const error = targetError(target, named, table);
    if (error !== undefined) throw validation(error);
    const { scheduledQueries: before } = own.state;
    const query = await own.createScheduledQuery({
      definition,
      creator: context.caller.userId,
      isDisabled: State === 'DISABLED',
      ...(tags && { tags }),
      ...(ClientToken !== undefined && { clientToken: ClientToken }),
    });
    // A retry of the request does not create a second query.
    const isNew = !before.has(query.id);
    if (isNew) notifications.notify(query, { type: 'SCHEDULED_QUERY_CREATING' }, context);
    return stringifyExact({ Arn: scheduledQueryArn(context, query.id) });
  };
}
