/** Form actions for databases and tables. */
import { quotedName } from '../../src/base/text/sql-quotes.ts';
import type { KindDescription } from '../../src/catalog/kinds/table-kind.ts';
import type { ViewKind } from '../server/schema.ts';
import type { Action } from './action-form.tsx';
import { Field } from './action-form.tsx';

export interface TableFacts extends KindDescription {
  readonly DatabaseName: string;
  readonly TableName: string;
  readonly RetentionProperties: {
    readonly MemoryStoreRetentionPeriodInHours: number;
    readonly MagneticStoreRetentionPeriodInDays: number;
  };
  readonly MagneticStoreWriteProperties?: {
    readonly EnableMagneticStoreWrites?: boolean;
    readonly MagneticStoreRejectedDataLocation?: object;
  };
  readonly Schema?: {
    readonly CompositePartitionKey?: readonly { readonly Type: string; readonly Name?: string }[];
  };
}

type Read = (name: string) => string;

export const createDatabase: Action = {
  service: 'write',
  operation: 'CreateDatabase',
  title: 'New database',
  verb: 'Create',
  fields: <Field name="name" label="Name" />,
  input: (field) => ({ DatabaseName: field('name') }),
};

export function deleteDatabase(DatabaseName: string): Action {
  return {
    service: 'write',
    operation: 'DeleteDatabase',
    title: `Delete the database ${DatabaseName}?`,
    verb: 'Delete',
    isDangerous: true,
    fields: <p>The database must be empty.</p>,
    input: () => ({ DatabaseName }),
  };
}

export function createTable(databases: readonly string[]): Action {
  return {
    service: 'write',
    operation: 'CreateTable',
    title: 'New table',
    verb: 'Create',
    fields: (
      <>
        <label>
          Database
          <select name="database">
            {databases.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        <Field name="name" label="Name" />
        <Retention />
        <LateRecords />
        <Field
          name="key"
          label="Partition key"
          isOptional
          hint="A dimension that most queries filter by, such as the host. Defaults to the measure name."
        />
      </>
    ),
    input: (field) => ({
      DatabaseName: field('database'),
      TableName: field('name'),
      ...retentionOf(field),
      ...lateRecordsOf(field),
      ...(field('key') && {
        Schema: {
          CompositePartitionKey: [
            { Type: 'DIMENSION', Name: field('key'), EnforcementInRecord: 'OPTIONAL' },
          ],
        },
      }),
    }),
  };
}

const SHORTENED =
  'This retention is shorter than the current one. Saving it deletes the older rows for good.';

export function updateTable(table: TableFacts, kind: 'table' | 'materialized view'): Action {
  const { DatabaseName, TableName } = table;
  return {
    service: 'write',
    operation: 'UpdateTable',
    title: `Retention of ${TableName}`,
    verb: 'Save',
    fields: (
      <>
        <Retention table={table} />
        {kind === 'table' && <LateRecords table={table} />}
      </>
    ),
    notice(field) {
      const before = table.RetentionProperties;
      const hours = Number(field('hours')) + 24 * Number(field('days'));
      const isShorter =
        hours <
        before.MemoryStoreRetentionPeriodInHours + 24 * before.MagneticStoreRetentionPeriodInDays;
      return { notice: isShorter ? SHORTENED : '', isWarning: isShorter };
    },
    input: (field) => ({
      DatabaseName,
      TableName,
      ...retentionOf(field),
      ...(kind === 'table' && lateRecordsOf(field, table.MagneticStoreWriteProperties)),
    }),
  };
}

const RESTORABLE =
  'You can restore it under “Deleted tables” for as long as the server keeps deleted data: one ' +
  'day by default, and not at all with --in-memory or --keep-deleted 0.';

const DELETED = {
  table: `All its rows are deleted with it. ${RESTORABLE}`,
  view: 'The tables that it reads are not changed. A plain view cannot be restored.',
  'materialized view': `All its bins are deleted, including those whose source rows have expired. ${RESTORABLE}`,
} as const;

export interface DeletedTable {
  readonly database: string;
  readonly table: string;
  readonly kind: string;
  readonly deletedMs: number;
}

/** `hasDatabase` is false if the table's database was deleted after it. */
export function restoreTable(
  { database, table, kind }: DeletedTable,
  hasDatabase: boolean,
): Action {
  return {
    service: 'query',
    operation: 'Query',
    title: `Restore the ${kind} ${table}?`,
    verb: 'Restore',
    fields: <p>It is restored in {database} with its rows, tags and settings.</p>,
    ...(!hasDatabase && {
      before: { operation: 'CreateDatabase', input: () => ({ DatabaseName: database }) },
    }),
    input: () => ({ QueryString: `UNDELETE TABLE ${quotedName(database)}.${quotedName(table)}` }),
  };
}

export function deleteTable(
  { DatabaseName, TableName }: TableFacts,
  kind: ViewKind | 'table',
): Action {
  return {
    service: 'write',
    operation: 'DeleteTable',
    title: `Delete the ${kind} ${TableName}?`,
    verb: 'Delete',
    isDangerous: true,
    fields: <p>{DELETED[kind]}</p>,
    input: () => ({ DatabaseName, TableName }),
  };
}

function Retention({ table }: { table?: TableFacts }) {
  const {
    MemoryStoreRetentionPeriodInHours: hours = 6,
    MagneticStoreRetentionPeriodInDays: days = 73_000,
  } = table?.RetentionProperties ?? {};
  return (
    <>
      <Field name="hours" label="Hours in the memory store" min={1} value={hours} />
      <Field name="days" label="Days in the magnetic store after that" min={1} value={days} />
    </>
  );
}

function LateRecords({ table }: { table?: TableFacts }) {
  const isLate = table?.MagneticStoreWriteProperties?.EnableMagneticStoreWrites ?? true;
  return (
    <label class="check">
      <input name="late" type="checkbox" checked={isLate} />
      Accept records older than the memory store retention
    </label>
  );
}

function retentionOf(field: Read): object {
  return {
    RetentionProperties: {
      MemoryStoreRetentionPeriodInHours: Number(field('hours')),
      MagneticStoreRetentionPeriodInDays: Number(field('days')),
    },
  };
}

/** UpdateTable replaces all of MagneticStoreWriteProperties, so existing values are resent. */
function lateRecordsOf(field: Read, late?: TableFacts['MagneticStoreWriteProperties']): object {
  return {
    MagneticStoreWriteProperties: { ...late, EnableMagneticStoreWrites: field('late') === 'on' },
  };
}
