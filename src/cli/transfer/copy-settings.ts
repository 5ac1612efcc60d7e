/** Copies the tags of databases and tables, and scheduled queries. */
import {
  ConflictException,
  CreateScheduledQueryCommand,
  DescribeScheduledQueryCommand,
  paginateListScheduledQueries,
  ResourceNotFoundException,
  type TimestreamQueryClient,
  UpdateScheduledQueryCommand,
  ValidationException,
} from '@aws-sdk/client-timestream-query';
import {
  DescribeDatabaseCommand,
  ListTagsForResourceCommand,
  TagResourceCommand,
  type TimestreamWriteClient,
} from '@aws-sdk/client-timestream-write';
import type { TableName } from '../demo/write.ts';
import { printable } from '../inspect/text.ts';
import { findTable } from './target-table.ts';

/** The databases and tables to copy. Databases without tables are included. */
export interface Names {
  readonly databases: readonly string[];
  readonly tables: readonly TableName[];
}

/** Returns how many tags there are. */
export async function copyTags(
  source: TimestreamWriteClient,
  target: TimestreamWriteClient,
  { databases, tables }: Names,
): Promise<number> {
  let count = 0;
  const copy = async (from: string | undefined, to: string | undefined) => {
    const { Tags = [] } = await source.send(new ListTagsForResourceCommand({ ResourceARN: from }));
    if (Tags.length > 0) await target.send(new TagResourceCommand({ ResourceARN: to, Tags }));
    count += Tags.length;
  };
  for (const DatabaseName of databases) {
    const [from, to] = await Promise.all(
      [source, target].map((client) => client.send(new DescribeDatabaseCommand({ DatabaseName }))),
    );
    await copy(from?.Database?.Arn, to?.Database?.Arn);
  }
  for (const name of tables) {
    const [from, to] = await Promise.all([source, target].map((client) => findTable(client, name)));
    await copy(from?.Arn, to?.Arn);
  }
  return count;
}

/**
 * Returns how many of the queries now exist in the target. Existing ones are left unchanged.
 * Queries on tables that were not copied are rejected by the target and reported.
 */
export async function copyScheduledQueries(
  source: TimestreamQueryClient,
  target: TimestreamQueryClient,
): Promise<number> {
  let count = 0;
  for await (const { ScheduledQueries } of paginateListScheduledQueries({ client: source }, {})) {
    for (const { Arn: ScheduledQueryArn } of ScheduledQueries ?? []) {
      const command = new DescribeScheduledQueryCommand({ ScheduledQueryArn });
      const { ScheduledQuery: found } = await source.send(command);
      if (found === undefined) continue;
      const { State, Name, QueryString, ScheduleConfiguration, TargetConfiguration } = found;
      const { NotificationConfiguration, ErrorReportConfiguration } = found;
      const { ScheduledQueryExecutionRoleArn } = found;
      try {
        const created = await target.send(
          new CreateScheduledQueryCommand({
            Name,
            QueryString,
            ScheduleConfiguration,
            TargetConfiguration,
            NotificationConfiguration,
            ErrorReportConfiguration,
            ScheduledQueryExecutionRoleArn,
          }),
        );
        if (State === 'DISABLED') {
          const change = { ScheduledQueryArn: created.Arn, State };
          await target.send(new UpdateScheduledQueryCommand(change));
        }
      } catch (error) {
        if (error instanceof ValidationException || error instanceof ResourceNotFoundException) {
          const text = `Scheduled query ${Name} is not copied: ${error.message}`;
          process.stderr.write(`${printable(text)}\n`);
          continue;
        }
        if (!(error instanceof ConflictException)) throw error;
      }
      count++;
    }
  }
  return count;
}
