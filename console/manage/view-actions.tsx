/** The form behind *Schedule*: a materialized view if the query fits, or else a scheduled query. */
import { quotedName, tablesIn } from '../../src/query/edit/api.ts';
import { call, ServiceFailure } from '../server/request.ts';
import { timeColumnOf } from '../server/schema.ts';
import { type Action, Field } from './action-form.tsx';
import { createSchedule } from './schedule-actions.tsx';
import { scheduleStart } from './schedule-start.ts';
import { viewQuery } from './view-start.ts';

interface ViewStart {
  readonly database: string;
  readonly name: string;
  readonly query: string;
  /** Empty for the default retention. */
  readonly days: string;
}

export async function scheduleOf(...query: Parameters<typeof scheduleStart>): Promise<Action> {
  const [text, values] = query;
  const schedule = createSchedule(scheduleStart(...query));
  const [source] = tablesIn(viewQuery(text, values, 'time'));
  if (source === undefined) return schedule;
  const { database, table } = source;
  const time = (await timeColumnOf(database, table)) ?? 'time';
  const start = {
    database,
    name: `${table}_rollup`,
    query: viewQuery(text, values, time),
    days: '',
  };
  try {
    await call('PrepareQuery', { QueryString: statementOf(start), ValidateOnly: true });
    return {
      ...createView(start),
      alternative: { label: 'Use a scheduled query', action: schedule },
    };
  } catch (error) {
    if (!(error instanceof ServiceFailure)) return schedule;
    // The position refers to a statement that the user has not seen.
    const reason = error.message.replace(/^line \d+:\d+: /, '');
    const hint = <p class="hint">A materialized view is not possible here. {reason}</p>;
    return {
      ...schedule,
      fields: (
        <>
          {hint}
          {schedule.fields}
        </>
      ),
    };
  }
}

function createView(start: ViewStart): Action {
  return {
    service: 'query',
    operation: 'Query',
    title: 'New materialized view',
    verb: 'Create',
    fields: (
      <>
        <p class="hint">
          The view stores this query's result for all times. It includes existing rows, and follows
          late and changed ones.
        </p>
        <Field name="database" label="Database" value={start.database} />
        <Field name="name" label="Name" value={start.name} />
        <label>
          Query
          <textarea name="sql" rows={6} required spellcheck={false} value={start.query} />
        </label>
        <Field
          name="days"
          label="Retention in days"
          min={2}
          isOptional
          hint="May be longer than that of the source. Defaults to 200 years."
        />
      </>
    ),
    input: (field) => ({
      QueryString: statementOf({
        database: field('database'),
        name: field('name'),
        query: field('sql'),
        days: field('days'),
      }),
    }),
  };
}

function statementOf({ database, name, query, days }: ViewStart): string {
  const retention = days === '' ? '' : ` WITH (retention = ${days}d)`;
  const view = `${quotedName(database)}.${quotedName(name)}`;
  return `CREATE MATERIALIZED VIEW ${view}${retention} AS\n${query}`;
}
