/**
 * Copies scheduled queries. They arrive disabled, because a run over the incomplete rows of the
 * target would write wrong results. The cut-over enables them (repeat-runs.ts).
 */
import { isDeepStrictEqual } from 'node:util';
import {
  CreateScheduledQueryCommand,
  DescribeScheduledQueryCommand,
  paginateListScheduledQueries,
  paginateListTagsForResource,
  ResourceNotFoundException,
  type ScheduledQueryDescription,
  type Tag,
  ValidationException,
} from '@aws-sdk/client-timestream-query';
import type { TableName } from '../demo/write.ts';
import { replaceBody } from '../replace-body.ts';
import type { Remarks } from '../transfer/verdict.ts';
import type { Selection } from './selection.ts';
import type { Side, Sides } from './sides.ts';

/** A scheduled query of the source, and its copy. */
export interface QueryPair {
  readonly source: ScheduledQueryDescription;
  readonly target: ScheduledQueryDescription;
}

export async function describeQueries(side: Side): Promise<readonly ScheduledQueryDescription[]> {
  const all: ScheduledQueryDescription[] = [];
  for await (const { ScheduledQueries } of paginateListScheduledQueries({ client: side.query }, {}))
    for (const { Arn } of ScheduledQueries ?? []) all.push(await describeQuery(side, Arn));
  return all;
}

export async function describeQuery({ query }: Side, ScheduledQueryArn: string | undefined) {
  return (await query.send(new DescribeScheduledQueryCommand({ ScheduledQueryArn })))
    .ScheduledQuery!;
}

export function writesTo(
  query: ScheduledQueryDescription,
  { database, table }: TableName,
): boolean {
  const own = query.TargetConfiguration?.TimestreamConfiguration;
  return own?.DatabaseName === database && own.TableName === table;
}

/**
 * Whether the table appears to hold only results of scheduled queries: some write to it, and none
 * of those reads it.
 */
export function holdsResults(name: TableName, queries: readonly ScheduledQueryDescription[]) {
  const writers = queries.filter((query) => writesTo(query, name));
  return writers.length > 0 && !writers.some((query) => mayRead(query, name));
}

/**
 * Returns the tables that applications write to and that a query depends on, either directly or
 * through the results of other scheduled queries.
 */
export function inputTables(
  query: ScheduledQueryDescription,
  tables: readonly TableName[],
  queries: readonly ScheduledQueryDescription[],
): readonly TableName[] {
  const readers = new Set([query]);
  const read = new Set<TableName>();
  for (const reader of readers) {
    for (const name of tables.filter((each) => mayRead(reader, each))) {
      read.add(name);
      for (const writer of queries) if (writesTo(writer, name)) readers.add(writer);
    }
  }
  return [...read].filter((name) => !holdsResults(name, queries));
}

/** Returns the source's queries that use only selected tables, and notes the others. */
export async function selectedQueries(source: Side, selection: Selection, { notes }: Remarks) {
  return (await describeQueries(source)).filter((query) => {
    const other = selection.others.find((name) => writesTo(query, name) || mayRead(query, name));
    if (other === undefined) return true;
    const name = `${other.database}.${other.table}`;
    notes.push(
      `Scheduled query ${query.Name} is not copied: it uses ${name}, which --only leaves out.`,
    );
    return false;
  });
}

/**
 * Returns the queries that both sides now have with the same definition. An existing one is not
 * changed.
 */
export async function copySchedules(
  sides: Sides,
  queries: readonly ScheduledQueryDescription[],
  { problems }: Remarks,
): Promise<readonly QueryPair[]> {
  const existing = await describeQueries(sides.target);
  const pairs: QueryPair[] = [];
  for (const source of queries) {
    try {
      const target =
        existing.find(({ Name }) => Name === source.Name) ?? (await create(sides, source));
      if (isDeepStrictEqual(definitionOf(source), definitionOf(target)))
        pairs.push({ source, target });
      else
        problems.push(
          `Scheduled query ${source.Name} differs here. Delete it, and it is copied again.`,
        );
    } catch (error) {
      if (!(error instanceof ValidationException || error instanceof ResourceNotFoundException))
        throw error;
      problems.push(`Scheduled query ${source.Name} is not copied: ${error.message}`);
    }
  }
  return pairs;
}

async function create({ source, target }: Sides, query: ScheduledQueryDescription) {
  const Tags: Tag[] = [];
  const client = source.query;
  for await (const page of paginateListTagsForResource({ client }, { ResourceARN: query.Arn }))
    Tags.push(...(page.Tags ?? []));
  const { Name, NotificationConfiguration, ErrorReportConfiguration, KmsKeyId } = query;
  const input = {
    ...definitionOf(query),
    Name,
    NotificationConfiguration,
    ErrorReportConfiguration,
    KmsKeyId,
    ScheduledQueryExecutionRoleArn: query.ScheduledQueryExecutionRoleArn,
    ClientToken: crypto.randomUUID(),
    Tags,
  };
  const command = new CreateScheduledQueryCommand(input);
  // The SDK does not know the member State.
  replaceBody(command, Buffer.from(JSON.stringify({ ...input, State: 'DISABLED' })));
  return await describeQuery(target, (await target.query.send(command)).Arn);
}

function definitionOf({
  QueryString,
  ScheduleConfiguration,
  TargetConfiguration,
}: ScheduledQueryDescription) {
  return { QueryString, ScheduleConfiguration, TargetConfiguration };
}

/** Whether the text of the query contains `database.table`. */
function mayRead({ QueryString = '' }: ScheduledQueryDescription, { database, table }: TableName) {
  const words = QueryString.replace(/"/g, '')
    .replace(/\s*\.\s*/g, '.')
    .toLowerCase()
    .split(/[^\w.-]+/);
  return words.includes(`${database}.${table}`.toLowerCase());
}
