/** Finds the databases and tables of the source that a migration copies. */
import { paginateListDatabases, paginateListTables } from '@aws-sdk/client-timestream-write';
import type { TableName } from '../demo/write.ts';
import { CommandError, EXIT } from '../exit.ts';
import { viewShape } from '../transfer/target-table.ts';
import type { Remarks } from '../transfer/verdict.ts';
import type { Side } from './sides.ts';

export interface Selection {
  /** Databases without tables are included. */
  readonly databases: readonly string[];
  readonly tables: readonly TableName[];
  /** The tables that `--only` leaves out. */
  readonly others: readonly TableName[];
  /** The ARN of one of the databases, which names the account and the region. */
  readonly arn: string;
}

/** `only` lists databases, and tables as `database.table`. */
export async function select(
  source: Side,
  only: string | undefined,
  remarks: Remarks,
): Promise<Selection> {
  const requested = only?.split(',').map((name) => name.trim());
  const unknown = new Set(requested);
  const [databases, tables, others] = [new Set<string>(), [] as TableName[], [] as TableName[]];
  const client = source.write;
  let arn = '';
  for await (const page of paginateListDatabases({ client }, {})) {
    for (const { DatabaseName: database = '', Arn = '' } of page.Databases ?? []) {
      const isWhole = requested === undefined || unknown.delete(database);
      if (isWhole) databases.add(database);
      arn = Arn;
      for await (const { Tables } of paginateListTables({ client }, { DatabaseName: database })) {
        for (const { TableName: table = '' } of Tables ?? []) {
          const isSelected = unknown.delete(`${database}.${table}`) || isWhole;
          (isSelected ? tables : others).push({ database, table });
          if (isSelected) databases.add(database);
        }
      }
    }
  }
  if (databases.size === 0) {
    const what = only === undefined ? 'no database' : `no database or table ${only}`;
    throw new CommandError(EXIT.failed, `there is ${what}.`);
  }
  for (const name of unknown) remarks.problems.push(`The source has no database or table ${name}.`);
  return {
    databases: [...databases],
    tables: await withoutViews(source, tables, remarks),
    others,
    arn,
  };
}

/** A copy of a view's rows would not be kept up to date, so each view is reported instead. */
async function withoutViews(source: Side, names: readonly TableName[], { notes }: Remarks) {
  const tables: TableName[] = [];
  for (const name of names) {
    if (source.isAmazon || (await viewShape(source.query, name)) === undefined) tables.push(name);
    else {
      const advice = 'SHOW CREATE VIEW returns its definition';
      notes.push(`${name.database}.${name.table} is a view, and is not copied; ${advice}.`);
    }
  }
  return tables;
}
