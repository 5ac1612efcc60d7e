/**
 * System views of the catalog: the standard `information_schema`, and the views that Trino's JDBC
 * driver reads. Each view expands to a query over the names of databases, tables or columns:
 *
 *   information_schema.tables
 *     ──► SELECT 'tessera' AS table_catalog, "schema" AS table_schema, …
 *         FROM UNNEST(split('plant,plant', ','), split('cpu,sensors', ',')) AS t("schema", "table")
 *
 * Callers see only the tables that they may read or describe.
 */

import { type Action, type Caller, databaseResource, tableResource } from '../../../base/caller.ts';
import { ServiceError, validation } from '../../../base/errors.ts';
import { SYSTEM_VIEW_CHARS_MAX } from '../../../base/limits/query.ts';
import { isMarkerTable } from '../../../base/rows/metric-names.ts';
import { likeMatcher } from '../../../base/text/like-matcher.ts';
import { quotedText } from '../../../base/text/sql-quotes.ts';
import {
  type AccountState,
  canHoldSamples,
  isMaterialized,
  kindOfTable,
  listedTables,
  type RefreshFailure,
  shownColumns,
  sourceOf,
  type TableEntry,
  viewStatus,
} from '../../../catalog/api.ts';
import { metricList } from '../../../promql/api.ts';
import { CATALOG } from '../../analyse/api.ts';
import { type Expression, parseStatement, type Query } from '../../parse/api.ts';
import { EMPTY_JDBC_VIEWS } from './empty-jdbc-views.ts';
import { SERIES_COLUMNS, seriesRelation } from './series-view.ts';

type Reader = Pick<Caller, 'require'>;

type ViewSource =
  | 'catalog'
  | 'schemas'
  | 'tables'
  | 'views'
  | 'materialized'
  | 'deleted'
  | 'metrics'
  | 'series'
  | 'columns'
  | 'types'
  | 'table types'
  | 'nothing';

/** The columns of each source. A column is passed as one delimited string. */
const LISTS: Readonly<Record<ViewSource, readonly string[]>> = {
  catalog: ['catalog'],
  schemas: ['schema'],
  tables: ['schema', 'table', 'comment', 'kind'],
  views: ['schema', 'table', 'sql'],
  materialized: [
    'schema',
    'table',
    'sql',
    'comment',
    'stale_bins',
    'progress',
    'final_before',
    'error',
    'warning',
  ],
  deleted: ['schema', 'table', 'kind', 'deleted_at'],
  columns: ['schema', 'table', 'column', 'type', 'position', 'comment'],
  metrics: ['schema', 'table', 'measure', 'metric', 'type', 'labels'],
  series: ['schema', 'table', 'kind', 'name', 'value'],
  types: ['type'],
  'table types': ['type'],
  nothing: [],
};

/** Delimits the names in a list. It is stripped from names that contain it. */
const SEPARATOR = '\u001f';

const TOO_MANY_COLUMNS =
  'There are too many columns to list at once. Select some databases or tables with = or LIKE.';

const NAME = 'CAST(NULL AS varchar)';
/** List elements cannot be NULL, so the empty string stands for NULL. */
const COMMENT = `nullif("comment", '')`;
const NUMBER = 'CAST(NULL AS bigint)';
const POSITION = 'CAST("position" AS bigint)';
/** JDBC type codes. */
const JDBC_TYPE = `CASE "type" WHEN 'boolean' THEN 16 WHEN 'bigint' THEN -5 WHEN 'double' THEN 8
  WHEN 'integer' THEN 4 WHEN 'date' THEN 91 WHEN 'timestamp(9)' THEN 93
  WHEN 'timestamp(9) with time zone' THEN 2014 ELSE 12 END`;

/** Types of columns as clients of Trino know them. */
const TYPES = ['bigint', 'boolean', 'double', 'timestamp(9)', 'varchar'];

/** The source of each view, and the SQL expression of each of its columns. */
const VIEWS: Readonly<Record<string, readonly [ViewSource, Readonly<Record<string, string>>]>> = {
  'information_schema.schemata': [
    'schemas',
    { catalog_name: `'${CATALOG}'`, schema_name: '"schema"' },
  ],
  'information_schema.tables': [
    'tables',
    {
      table_catalog: `'${CATALOG}'`,
      table_schema: '"schema"',
      table_name: '"table"',
      table_type: `if("kind" = 'view', 'VIEW', 'BASE TABLE')`,
    },
  ],
  'information_schema.columns': [
    'columns',
    {
      table_catalog: `'${CATALOG}'`,
      table_schema: '"schema"',
      table_name: '"table"',
      column_name: '"column"',
      ordinal_position: POSITION,
      column_default: NAME,
      is_nullable: `'YES'`,
      data_type: '"type"',
      comment: COMMENT,
      extra_info: NAME,
    },
  ],
  'information_schema.views': [
    'views',
    {
      table_catalog: `'${CATALOG}'`,
      table_schema: '"schema"',
      table_name: '"table"',
      view_definition: '"sql"',
    },
  ],
  'system.metadata.series': ['series', SERIES_COLUMNS],
  'system.metadata.catalogs': [
    'catalog',
    { catalog_name: '"catalog"', connector_id: '"catalog"', connector_name: '"catalog"' },
  ],
  'system.metadata.table_comments': [
    'tables',
    {
      catalog_name: `'${CATALOG}'`,
      schema_name: '"schema"',
      table_name: '"table"',
      comment: COMMENT,
    },
  ],
  'system.metadata.materialized_views': [
    'materialized',
    {
      catalog_name: `'${CATALOG}'`,
      schema_name: '"schema"',
      name: '"table"',
      definition: '"sql"',
      comment: COMMENT,
      stale_bins: 'CAST("stale_bins" AS bigint)',
      progress: 'CAST("progress" AS double)',
      final_before: 'from_milliseconds(CAST(NULLIF("final_before", \'\') AS bigint))',
      refresh_error: `NULLIF("error", '')`,
      warning: `NULLIF("warning", '')`,
    },
  ],
  'system.metadata.deleted_tables': [
    'deleted',
    {
      catalog_name: `'${CATALOG}'`,
      schema_name: '"schema"',
      table_name: '"table"',
      kind: '"kind"',
      deleted_at: 'from_milliseconds(CAST("deleted_at" AS bigint))',
    },
  ],
  'system.metadata.metrics': [
    'metrics',
    {
      schema_name: '"schema"',
      table_name: '"table"',
      measure_name: '"measure"',
      metric_name: `NULLIF("metric", '')`,
      metric_type: `NULLIF("type", '')`,
      labels: '"labels"',
    },
  ],
  'system.jdbc.catalogs': ['catalog', { TABLE_CAT: '"catalog"' }],
  'system.jdbc.schemas': ['schemas', { TABLE_SCHEM: '"schema"', TABLE_CATALOG: `'${CATALOG}'` }],
  'system.jdbc.table_types': ['table types', { TABLE_TYPE: '"type"' }],
  'system.jdbc.types': [
    'types',
    {
      TYPE_NAME: '"type"',
      DATA_TYPE: `CAST(${JDBC_TYPE} AS bigint)`,
      PRECISION: NUMBER,
      LITERAL_PREFIX: NAME,
      LITERAL_SUFFIX: NAME,
      CREATE_PARAMS: NAME,
      NULLABLE: 'CAST(1 AS bigint)',
      CASE_SENSITIVE: 'false',
      SEARCHABLE: '3',
      UNSIGNED_ATTRIBUTE: 'false',
      FIXED_PREC_SCALE: 'false',
      AUTO_INCREMENT: 'false',
      LOCAL_TYPE_NAME: NAME,
      MINIMUM_SCALE: '0',
      MAXIMUM_SCALE: '0',
      SQL_DATA_TYPE: NUMBER,
      SQL_DATETIME_SUB: NUMBER,
      NUM_PREC_RADIX: '10',
    },
  ],
  ...Object.fromEntries(
    Object.entries(EMPTY_JDBC_VIEWS).map(([name, columns]) => [
      name,
      ['nothing', columns] as const,
    ]),
  ),
  'system.jdbc.tables': [
    'tables',
    {
      TABLE_CAT: `'${CATALOG}'`,
      TABLE_SCHEM: '"schema"',
      TABLE_NAME: '"table"',
      TABLE_TYPE: `if("kind" = 'view', 'VIEW', 'TABLE')`,
      REMARKS: COMMENT,
      TYPE_CAT: NAME,
      TYPE_SCHEM: NAME,
      TYPE_NAME: NAME,
      SELF_REFERENCING_COL_NAME: NAME,
      REF_GENERATION: NAME,
    },
  ],
  'system.jdbc.columns': [
    'columns',
    {
      TABLE_CAT: `'${CATALOG}'`,
      TABLE_SCHEM: '"schema"',
      TABLE_NAME: '"table"',
      COLUMN_NAME: '"column"',
      DATA_TYPE: `CAST(${JDBC_TYPE} AS bigint)`,
      TYPE_NAME: '"type"',
      COLUMN_SIZE: NUMBER,
      BUFFER_LENGTH: NUMBER,
      DECIMAL_DIGITS: NUMBER,
      NUM_PREC_RADIX: 'CAST(10 AS bigint)',
      NULLABLE: 'CAST(1 AS bigint)',
      REMARKS: COMMENT,
      COLUMN_DEF: NAME,
      SQL_DATA_TYPE: NUMBER,
      SQL_DATETIME_SUB: NUMBER,
      CHAR_OCTET_LENGTH: NUMBER,
      ORDINAL_POSITION: POSITION,
      IS_NULLABLE: `'YES'`,
      SCOPE_CATALOG: NAME,
      SCOPE_SCHEMA: NAME,
      SCOPE_TABLE: NAME,
      SOURCE_DATA_TYPE: NUMBER,
      IS_AUTOINCREMENT: `'NO'`,
      IS_GENERATEDCOLUMN: `'NO'`,
    },
  ],
};

interface ViewContext {
  readonly state: AccountState;
  readonly reader: Reader;
  /** The condition of the statement. Rows for which it is not true may be left out. */
  readonly where: Expression | undefined;
}

/** Whether a database or table with this name can satisfy the WHERE clause. */
type NameFilter = (list: 'schema' | 'table', name: string) => boolean;

/** Returns the query that defines a system view, or undefined if there is no such view. */
export function catalogView(name: string, deps: ViewContext): Query | undefined {
  const view = VIEWS[name.toLowerCase()];
  if (view === undefined) return undefined;
  const [source, columns] = view;
  const items = Object.entries(columns).map(([column, text]) => `${text} AS ${column}`);
  const tests = textTests(deps.where).map(({ column, test }) => ({
    list: columnNamed(columns, column),
    test,
  }));
  const mayMatch: NameFilter = (list, text) =>
    tests.every((each) => each.list !== `"${list}"` || each.test(text));
  const rows = rowsOf(source, deps, mayMatch);
  const statement = parseStatement(`SELECT ${items.join(', ')} ${from(source, rows)}`);
  return statement.kind === 'query-statement' ? statement.query : undefined;
}

function columnNamed(columns: Readonly<Record<string, string>>, name: string): string | undefined {
  return Object.entries(columns).find(([each]) => each.toLowerCase() === name)?.[1];
}

interface TextTest {
  /** In lower case. */
  readonly column: string;
  readonly test: (text: string) => boolean;
}

/** Finds the conjuncts of a condition that compare a column with a string literal. */
function textTests(where: Expression | undefined): readonly TextTest[] {
  if (where?.kind === 'logical' && where.operator === 'and')
    return where.operands.flatMap(textTests);
  if (where?.kind === 'binary' && where.operator === '=') {
    const { left, right } = where;
    const literal = right.kind === 'string-literal' ? right.value : undefined;
    return literal === undefined ? [] : testOf(left, (text) => text === literal);
  }
  if (where?.kind !== 'like' || where.pattern.kind !== 'string-literal') return [];
  const mark = where.escape;
  if (mark !== undefined && mark.kind !== 'string-literal') return [];
  const matches = likeMatcher({ pattern: where.pattern.value, escape: mark?.value });
  return testOf(where.operand, matches);
}

function testOf(column: Expression, test: TextTest['test']): readonly TextTest[] {
  const name = column.kind === 'dereference' ? column.field : column;
  return name.kind === 'identifier' ? [{ column: name.name.toLowerCase(), test }] : [];
}

function from(source: ViewSource, rows: readonly (readonly string[])[]): string {
  const names = LISTS[source].map((name) => `"${name}"`);
  if (rows.length === 0) {
    const nulls = names.map((name) => `${NAME} AS ${name}`);
    return `FROM (SELECT ${[...nulls, '1 AS "nothing"'].join(', ')}) WHERE false`;
  }
  if (source === 'series') return `FROM ${seriesRelation(rows)}`;
  const lists = names.map((_, at) => {
    const texts = rows.map((row) => (row[at] ?? '').replaceAll(SEPARATOR, ''));
    return `split(${quotedText(texts.join(SEPARATOR))}, '${SEPARATOR}')`;
  });
  return `FROM UNNEST(${lists.join(', ')}) AS t(${names.join(', ')})`;
}

function rowsOf(
  source: ViewSource,
  deps: ViewContext,
  mayMatch: NameFilter,
): readonly (readonly string[])[] {
  if (source === 'nothing') return [];
  if (source === 'catalog') return [[CATALOG]];
  if (source === 'types') return TYPES.map((type) => [type]);
  if (source === 'table types') return [['TABLE'], ['VIEW']];
  if (source === 'deleted') return deletedTables(deps);
  const { state, reader } = deps;
  const databases = state.databases.sortedKeys.filter((name) => mayMatch('schema', name));
  const seen = databases.map((database) => ({
    database,
    tables: tablesOf(database, deps).filter((name) => mayMatch('table', name)),
  }));
  if (source === 'schemas') {
    return seen
      .filter(
        ({ database, tables }) =>
          tables.length > 0 || may(reader, 'timestream:ListTables', databaseResource(database)),
      )
      .map(({ database }) => [database]);
  }
  const tables = seen.flatMap((each) =>
    each.tables.flatMap((table) => {
      const id = state.databases.get(each.database)?.tables.get(table);
      return (id === undefined ? undefined : state.tables.get(id)) ?? [];
    }),
  );
  if (source === 'tables') {
    return tables.map((table) => [
      table.database,
      table.name,
      table.comment ?? '',
      kindOfTable(table),
    ]);
  }
  if (source === 'metrics') {
    return tables.flatMap(({ database, name: table, schema }) =>
      may(reader, 'timestream:ListMeasures', tableResource({ database, table }))
        ? metricList(schema).map((row) => [database, table, ...row])
        : [],
    );
  }
  if (source === 'series') {
    return tables
      .filter(canHoldSamples)
      .filter(({ database, name: table }) =>
        may(reader, 'timestream:Select', tableResource({ database, table })),
      )
      .map(({ database, name }) => [database, name]);
  }
  if (source === 'views') {
    return tables.flatMap((table) =>
      table.view && !isMaterialized(table) ? [[table.database, table.name, table.view.sql]] : [],
    );
  }
  if (source === 'materialized') {
    return tables.filter(isMaterialized).map((view) => {
      const { staleBins, progress, finalBeforeMs, failure, warning } = viewStatus(state, view);
      const numbers = [staleBins, progress, finalBeforeMs ?? ''].map(String);
      return [
        view.database,
        view.name,
        view.view?.sql ?? '',
        view.comment ?? '',
        ...numbers,
        refreshErrorOf(failure, sourceOf(state, view), reader),
        warning,
      ];
    });
  }
  let chars = 0;
  return tables.flatMap(({ database, name: table, schema, view }) =>
    (view?.columns.length ? view.columns : shownColumns(schema)).map(({ name, type }, at) => {
      const comment = schema.commentOn(name === schema.kind.timeColumn ? 'time' : name) ?? '';
      const displayed = type.replace(/^timestamp/, '$&(9)');
      const row = [database, table, name, displayed, String(at + 1), comment];
      for (const text of row) chars += text.length + SEPARATOR.length;
      if (chars > SYSTEM_VIEW_CHARS_MAX) throw validation(TOO_MANY_COLUMNS);
      return row;
    }),
  );
}

/** Names of the tables in a database that the caller may read or describe. */
function tablesOf(database: string, { state, reader }: ViewContext): readonly string[] {
  const names = listedTables(state.databases.get(database));
  return names.filter((table) => maySee(reader, database, table));
}

/** The account's soft-deleted tables that the caller may read or describe under their names. */
function deletedTables({ state, reader }: ViewContext): readonly (readonly string[])[] {
  return [...state.tables.values()].flatMap((table) => {
    const { account, database, name, droppedMs, isStaged } = table;
    const isDeleted = droppedMs !== undefined && !isStaged && account === state.account;
    if (!isDeleted || isMarkerTable(name) || !maySee(reader, database, name)) return [];
    return [[database, name, kindOfTable(table), String(Math.floor(droppedMs))]];
  });
}

function maySee(reader: Reader, database: string, table: string): boolean {
  const resource = tableResource({ database, table });
  return (
    may(reader, 'timestream:Select', resource) || may(reader, 'timestream:DescribeTable', resource)
  );
}

function may(reader: Reader, action: Action, resource: string): boolean {
  try {
    reader.require(action, resource);
    return true;
  } catch (error) {
    if (error instanceof ServiceError) return false;
    throw error;
  }
}

/** The reason may quote a value of the source, so it needs the permission to read that table. */
function refreshErrorOf(
  failure: RefreshFailure | undefined,
  source: TableEntry | undefined,
  reader: Reader,
): string {
  if (failure === undefined || source === undefined) return '';
  const text = `The refresh from ${new Date(failure.bins[0]).toISOString()} failed`;
  try {
    reader.require(
      'timestream:Select',
      tableResource({ database: source.database, table: source.name }),
    );
    return `${text}: ${failure.reason}`;
  } catch {
    return `${text}.`;
  }
}
