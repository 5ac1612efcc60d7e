/** The choices for a table that an import creates, and its creation. */
import type { Signal } from '@preact/signals';
import { FUTURE_DAYS_MAX } from '../../src/base/limits/write.ts';
import {
  createTableStatement,
  isApiName,
  type Mapping,
  type MappingHints,
  retentionFor,
  type TableOptions,
} from '../../src/import/api.ts';
import { quotedName } from '../../src/query/edit/api.ts';
import type { TableName } from '../details/address.ts';
import { queryTexts } from '../server/query.ts';
import { call } from '../server/request.ts';
import { databases, reloadSchema, tablesOf, whenKnown } from '../server/schema.ts';

interface Props {
  readonly columns: readonly string[];
  readonly hints: Signal<MappingHints>;
  readonly options: Signal<TableOptions>;
}

export function NewTableOptions({ columns, hints, options }: Props) {
  const { isLookup, dimensions } = hints.value;
  const chooseKey = (key: string) => {
    hints.value = { ...hints.value, isLookup: key !== '', dimensions: key ? { [key]: key } : {} };
    options.value = {};
  };
  const box = (label: string, name: keyof TableOptions, value: true | string) => (
    <label>
      <input
        type="checkbox"
        checked={options.value[name] !== undefined}
        onChange={({ currentTarget: { checked } }) => {
          options.value = { ...options.value, [name]: checked ? value : undefined };
        }}
      />{' '}
      {label}
    </label>
  );
  return (
    <div class="table-options">
      <label>
        Rows are identified by{' '}
        <select
          value={isLookup ? Object.keys(dimensions)[0] : ''}
          onChange={({ currentTarget }) => chooseKey(currentTarget.value)}
        >
          <option value="">their time and dimensions</option>
          {columns.map((name) => (
            <option key={name} value={name}>
              {name}, without a time
            </option>
          ))}
        </select>
      </label>
      {!isLookup && box('Keep rows that share a time', 'appendOnly', true)}
      {!isLookup && box('Accept future times', 'futureWindow', `${FUTURE_DAYS_MAX}d`)}
    </div>
  );
}

/** Creates the database and the table, as far as they do not exist. */
export async function ensureTable(
  { database, table }: TableName,
  mapping: Mapping | undefined,
  options: TableOptions,
): Promise<void> {
  if (!databases.value?.includes(database)) {
    if (isApiName(database)) await call('CreateDatabase', { DatabaseName: database });
    else await queryTexts(`CREATE SCHEMA ${quotedName(database)}`);
    await reloadSchema();
  }
  if ((await whenKnown(() => tablesOf(database)))?.includes(table)) return;
  const statement = createTableStatement({ database, table }, mapping, options);
  const settings = {
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    RetentionProperties: retentionFor(mapping),
  };
  if (statement !== undefined) await queryTexts(statement);
  else await call('CreateTable', { DatabaseName: database, TableName: table, ...settings });
}
