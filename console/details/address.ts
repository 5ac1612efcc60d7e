/** Formats and parses the URL of a table's details page: `#tables=plant/pumps`. */
export interface TableName {
  readonly database: string;
  readonly table: string;
}

export function detailsAddress({ database, table }: TableName): string {
  return `#tables=${encodeURIComponent(database)}/${encodeURIComponent(table)}`;
}

export function tableInAddress(hash: string): TableName | undefined {
  const [, database, table] = /^#tables=([^/]+)[/](.+)$/.exec(hash) ?? [];
  if (database === undefined || table === undefined) return undefined;
  return { database: decodeURIComponent(database), table: decodeURIComponent(table) };
}
