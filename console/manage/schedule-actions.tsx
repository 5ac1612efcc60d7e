/** Form actions for scheduled queries. */
import type { Action } from './action-form.tsx';
import { Field } from './action-form.tsx';
import { DEFAULT_SCHEDULE, type ScheduleStart } from './schedule-start.ts';
import { fitWindow } from './schedule-window.ts';

export interface ScheduleFacts {
  readonly Arn: string;
  readonly Name: string;
  readonly State: 'ENABLED' | 'DISABLED';
  readonly PreviousInvocationTime?: number;
  readonly NextInvocationTime?: number;
  readonly LastRunStatus?: string;
  readonly TargetDestination?: {
    readonly TimestreamDestination?: {
      readonly DatabaseName?: string;
      readonly TableName?: string;
    };
  };
}

/** The initial form values when there is no query to start from. */
const EXAMPLE: ScheduleStart = {
  name: '',
  statement: `SELECT host, bin(time, 1h) AS hour, avg(load) AS load
FROM db.table
WHERE time >= bin(@scheduled_runtime, 1h) - 1h AND time < bin(@scheduled_runtime, 1h)
GROUP BY host, bin(time, 1h)`,
  database: '',
  table: '',
  time: 'hour',
  dimensions: ['host'],
  measures: ['load'],
  integers: [],
  isNamed: false,
};

export function createSchedule(start: ScheduleStart = EXAMPLE): Action {
  const fitted = (field: (name: string) => string) =>
    fitWindow(field('sql'), field('schedule'), Date.now());
  return {
    service: 'query',
    operation: 'CreateScheduledQuery',
    title: 'New scheduled query',
    verb: 'Create',
    fields: <ScheduleFields start={start} />,
    notice: fitted,
    // The target table must exist before the scheduled query is created.
    before: {
      operation: 'CreateTable',
      input: (field) => ({
        DatabaseName: field('database'),
        TableName: field('table'),
        MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
      }),
    },
    input: (field) => ({
      Name: field('name'),
      QueryString: fitted(field).statement,
      ScheduleConfiguration: { ScheduleExpression: field('schedule') },
      NotificationConfiguration: { SnsConfiguration: { TopicArn: 'none' } },
      TargetConfiguration: { TimestreamConfiguration: targetOf(start, field) },
      ScheduledQueryExecutionRoleArn: 'none',
      ErrorReportConfiguration: { S3Configuration: { BucketName: field('bucket') } },
    }),
  };
}

function ScheduleFields({ start }: { start: ScheduleStart }) {
  return (
    <>
      <Field name="name" label="Name" value={start.name} />
      <label>
        Statement
        <textarea name="sql" rows={5} required spellcheck={false} value={start.statement} />
      </label>
      <Field
        name="schedule"
        label="Schedule"
        value={DEFAULT_SCHEDULE}
        hint="or cron(0 8 ? * MON-FRI *)"
      />
      <Field name="database" label="Target database" value={start.database} />
      <Field
        name="table"
        label="Target table"
        value={start.table}
        hint="Created if it does not exist."
      />
      <Field name="time" label="Time column" value={start.time} />
      <Field
        name="dimensions"
        label="Dimension columns"
        value={start.dimensions.join(', ')}
        isOptional
      />
      <Field
        name="measures"
        label="Measure columns"
        value={start.measures.join(', ')}
        hint="comma-separated"
      />
      <Field name="bucket" label="Bucket for error reports" value="reports" />
    </>
  );
}

function targetOf({ integers, isNamed }: ScheduleStart, field: (name: string) => string): object {
  return {
    DatabaseName: field('database'),
    TableName: field('table'),
    TimeColumn: field('time'),
    DimensionMappings: names(field('dimensions')).map((Name) => ({
      Name,
      DimensionValueType: 'VARCHAR',
    })),
    ...(isNamed && { MeasureNameColumn: 'measure_name' }),
    MultiMeasureMappings: {
      ...(!isNamed && { TargetMultiMeasureName: field('name') }),
      MultiMeasureAttributeMappings: names(field('measures')).map((SourceColumn) => ({
        SourceColumn,
        MeasureValueType: integers.includes(SourceColumn) ? 'BIGINT' : 'DOUBLE',
      })),
    },
  };
}

function names(text: string): readonly string[] {
  return text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
}

export function switchSchedule({ Arn, Name, State }: ScheduleFacts): Action {
  const next = State === 'ENABLED' ? 'DISABLED' : 'ENABLED';
  const verb = State === 'ENABLED' ? 'Disable' : 'Enable';
  return {
    service: 'query',
    operation: 'UpdateScheduledQuery',
    title: `${verb} ${Name}?`,
    verb,
    input: () => ({ ScheduledQueryArn: Arn, State: next }),
  };
}

export function runSchedule({ Arn, Name }: ScheduleFacts): Action {
  return {
    service: 'query',
    operation: 'ExecuteScheduledQuery',
    title: `Run ${Name} now?`,
    verb: 'Run',
    input: () => ({ ScheduledQueryArn: Arn, InvocationTime: Math.floor(Date.now() / 1000) }),
  };
}

export function deleteSchedule({ Arn, Name }: ScheduleFacts): Action {
  return {
    service: 'query',
    operation: 'DeleteScheduledQuery',
    title: `Delete ${Name}?`,
    verb: 'Delete',
    isDangerous: true,
    fields: <p>The rows that it has written are kept.</p>,
    input: () => ({ ScheduledQueryArn: Arn }),
  };
}
