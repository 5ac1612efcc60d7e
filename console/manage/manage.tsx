/** The page that lists databases, tables and scheduled queries, with forms to manage them. */
import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { TableKind } from '../../src/catalog/kinds/table-kind.ts';
import { detailsAddress } from '../details/address.ts';
import { kindName } from '../details/kind.ts';
import { type FactColumn, FactTable } from '../fact-table.tsx';
import { droppedFiles } from '../import/dropped-file.ts';
import { FileButton } from '../import/file-button.tsx';
import { queryTexts } from '../server/query.ts';
import { call } from '../server/request.ts';
import { databases, reloadSchema, viewKindOf } from '../server/schema.ts';
import { countText } from '../texts.ts';
import { minuteText } from '../times.ts';
import { type Action, ActionForm } from './action-form.tsx';
import {
  createSchedule,
  deleteSchedule,
  runSchedule,
  type ScheduleFacts,
  switchSchedule,
} from './schedule-actions.tsx';
import {
  createDatabase,
  createTable,
  type DeletedTable,
  deleteDatabase,
  deleteTable,
  restoreTable,
  type TableFacts,
  updateTable,
} from './table-actions.tsx';

const tables = signal<readonly TableFacts[] | undefined>(undefined);
const deleted = signal<readonly DeletedTable[]>([]);
const schedules = signal<readonly ScheduleFacts[]>([]);
const action = signal<Action | undefined>(undefined);

/** Maximum number of tables shown. A search field appears when there are more than FEW. */
const LISTED_MAX = 200;
const FEW = 20;

/** Fetches all items of a paginated list operation. */
async function list<T>(
  operation: string,
  member: string,
  MaxResults: number,
): Promise<readonly T[]> {
  const items: T[] = [];
  let NextToken: string | undefined;
  do {
    const page: Record<string, unknown> = await call(operation, {
      MaxResults,
      ...(NextToken !== undefined && { NextToken }),
    });
    items.push(...((page[member] as readonly T[] | undefined) ?? []));
    NextToken = page['NextToken'] as string | undefined;
  } while (NextToken);
  return items;
}

async function reload(): Promise<void> {
  await reloadSchema();
  tables.value = await list('ListTables', 'Tables', 20);
  await Promise.all([reloadDeleted(), reloadSchedules()]);
}

async function reloadSchedules(): Promise<void> {
  schedules.value = await list('ListScheduledQueries', 'ScheduledQueries', 20);
}

/** Of several deleted tables with the same name, only the most recent can be restored. */
async function reloadDeleted(): Promise<void> {
  const rows = await queryTexts(
    `SELECT schema_name, table_name, max_by(kind, deleted_at), to_milliseconds(max(deleted_at))
FROM system.metadata.deleted_tables GROUP BY 1, 2 ORDER BY 4 DESC`,
  );
  deleted.value = rows.map(([database, table, kind, ms]) => ({
    database: database ?? '',
    table: table ?? '',
    kind: kind ?? '',
    deletedMs: Number(ms),
  }));
}

export function Manage() {
  // An import may have created a table.
  useEffect(() => void reload().catch(() => {}), [droppedFiles.value]);
  const names = databases.value ?? [];
  const all = tables.value;
  const used = new Set(all?.map(({ DatabaseName }) => DatabaseName));
  return (
    <main class="page">
      <header class="heading">
        <h1>Tables</h1>
        <Do action={createDatabase}>New database</Do>
        {names.length > 0 && <Do action={createTable(names)}>New table</Do>}
        <FileButton />
      </header>
      {all === undefined && <p class="hint">Reading …</p>}
      {all && names.length === 0 && (
        <p class="hint">No databases yet. Create one, or import a file.</p>
      )}
      {all &&
        names
          .filter((name) => !used.has(name))
          .map((name) => (
            <p key={name}>
              {name} has no tables. <Do action={deleteDatabase(name)}>Delete</Do>
            </p>
          ))}
      {all && all.length > 0 && <Tables all={all} />}
      {deleted.value.length > 0 && <DeletedTables all={deleted.value} />}
      <header class="heading">
        <h2>Scheduled queries</h2>
        <Do action={createSchedule()}>New scheduled query</Do>
      </header>
      {schedules.value.length === 0 ? (
        <p class="hint">There are no scheduled queries yet.</p>
      ) : (
        <FactTable rows={schedules.value} keyOf={({ Arn }) => Arn} columns={SCHEDULE_COLUMNS} />
      )}
      {action.value && (
        <ActionForm
          action={action.value}
          close={(isDone) => {
            action.value = undefined;
            if (isDone) void reload().catch(() => {});
          }}
        />
      )}
    </main>
  );
}

function Do({ action: next, children }: { action: Action; children: string }) {
  return (
    <button
      type="button"
      class={next.isDangerous ? 'stop' : undefined}
      onClick={() => {
        action.value = next;
      }}
    >
      {children}
    </button>
  );
}

function Tables({ all }: { all: readonly TableFacts[] }) {
  const text = useSignal('');
  const search = text.value.trim().toLowerCase();
  const found = all.filter(({ DatabaseName, TableName }) =>
    `${DatabaseName}.${TableName}`.toLowerCase().includes(search),
  );
  return (
    <>
      {all.length > FEW && (
        <input
          type="search"
          placeholder="Find a table"
          aria-label="Find a table"
          value={text.value}
          onInput={({ currentTarget }) => {
            text.value = currentTarget.value;
          }}
        />
      )}
      <FactTable
        rows={found.slice(0, LISTED_MAX)}
        keyOf={({ DatabaseName, TableName }) => `${DatabaseName}/${TableName}`}
        columns={TABLE_COLUMNS}
      />
      {found.length > LISTED_MAX && (
        <p class="hint">
          and {countText(found.length - LISTED_MAX)} more; filter by name to find them
        </p>
      )}
    </>
  );
}

function kindOf({ DatabaseName, TableName }: TableFacts) {
  return viewKindOf(DatabaseName, TableName) ?? 'table';
}

/** Neither a plain view, which stores no rows, nor a table without time has a retention. */
function hasRetention(table: TableFacts): boolean {
  return kindOf(table) !== 'view' && TableKind.fromDescription(table).hasTime;
}

const TABLE_COLUMNS: readonly FactColumn<TableFacts>[] = [
  { head: 'Database', cell: ({ DatabaseName }) => DatabaseName },
  {
    head: 'Table',
    kind: 'name',
    cell: ({ DatabaseName: database, TableName: table }) => (
      <a href={detailsAddress({ database, table })}>{table}</a>
    ),
  },
  {
    head: 'Kind',
    cell: (table) =>
      kindOf(table) === 'table' ? kindName(TableKind.fromDescription(table)) : kindOf(table),
  },
  {
    head: 'Memory retention',
    kind: 'number',
    cell: (table) =>
      hasRetention(table)
        ? `${countText(table.RetentionProperties.MemoryStoreRetentionPeriodInHours)} h`
        : '–',
  },
  {
    head: 'Magnetic retention',
    kind: 'number',
    cell: (table) =>
      hasRetention(table)
        ? `${countText(table.RetentionProperties.MagneticStoreRetentionPeriodInDays)} d`
        : '–',
  },
  {
    head: 'Late records',
    cell: (table) => {
      if (kindOf(table) !== 'table' || !hasRetention(table)) return '–';
      return table.MagneticStoreWriteProperties?.EnableMagneticStoreWrites
        ? 'accepted'
        : 'rejected';
    },
  },
  {
    head: 'Partition key',
    cell: (table) => {
      if (kindOf(table) !== 'table') return '–';
      const usual = TableKind.fromDescription(table).hasTime ? 'measure name' : '–';
      return table.Schema?.CompositePartitionKey?.[0]?.Name ?? usual;
    },
  },
  {
    head: '',
    kind: 'actions',
    cell: (table) => {
      const kind = kindOf(table);
      return (
        <>
          {kind !== 'view' && hasRetention(table) && (
            <Do action={updateTable(table, kind)}>Retention</Do>
          )}
          <Do action={deleteTable(table, kind)}>Delete</Do>
        </>
      );
    },
  },
];

function DeletedTables({ all }: { all: readonly DeletedTable[] }) {
  return (
    <>
      <header class="heading">
        <h2>Deleted tables</h2>
      </header>
      <FactTable
        rows={all.slice(0, LISTED_MAX)}
        keyOf={({ database, table }) => `${database}/${table}`}
        columns={DELETED_COLUMNS}
      />
      {all.length > LISTED_MAX && (
        <p class="hint">
          and {countText(all.length - LISTED_MAX)} older ones in system.metadata.deleted_tables
        </p>
      )}
    </>
  );
}

const DELETED_COLUMNS: readonly FactColumn<DeletedTable>[] = [
  { head: 'Database', cell: ({ database }) => database },
  { head: 'Table', kind: 'name', cell: ({ table }) => table },
  { head: 'Kind', cell: ({ kind }) => kind },
  { head: 'Deleted', cell: ({ deletedMs }) => minuteText(deletedMs) },
  {
    head: '',
    kind: 'actions',
    cell: (one) => {
      const isTaken = tables.value?.some(
        ({ DatabaseName, TableName }) => DatabaseName === one.database && TableName === one.table,
      );
      if (isTaken) return <span class="hint">To restore it, rename the table with its name.</span>;
      const hasDatabase = databases.value?.includes(one.database) ?? true;
      return <Do action={restoreTable(one, hasDatabase)}>Restore</Do>;
    },
  },
];

function timeCell(seconds: number | undefined): string {
  return seconds ? minuteText(seconds * 1000) : '–';
}

const SCHEDULE_COLUMNS: readonly FactColumn<ScheduleFacts>[] = [
  { head: 'Name', kind: 'name', cell: ({ Name }) => Name },
  { head: 'State', cell: ({ State }) => State.toLowerCase() },
  {
    head: 'Last run',
    cell: ({ PreviousInvocationTime, LastRunStatus }) =>
      `${timeCell(PreviousInvocationTime)} ${(LastRunStatus ?? '').toLowerCase().replaceAll('_', ' ')}`,
  },
  { head: 'Next run', cell: ({ NextInvocationTime }) => timeCell(NextInvocationTime) },
  {
    head: 'Target',
    cell: ({ TargetDestination }) => {
      const { DatabaseName, TableName } = TargetDestination?.TimestreamDestination ?? {};
      return TableName ? `${DatabaseName}.${TableName}` : '–';
    },
  },
  {
    head: '',
    kind: 'actions',
    cell: (schedule) => (
      <>
        <Do action={runSchedule(schedule)}>Run now</Do>
        <Do action={switchSchedule(schedule)}>
          {schedule.State === 'ENABLED' ? 'Disable' : 'Enable'}
        </Do>
        <Do action={deleteSchedule(schedule)}>Delete</Do>
      </>
    ),
  },
];
