/** Requests to the Iceberg catalog and for its files, as an engine sends them. */
import { GetObjectCommand, S3Client, type S3ServiceException } from '@aws-sdk/client-s3';
import type { Tessera } from '../servers/tessera.ts';

export type CatalogUser = Pick<Tessera, 'url' | 'accessKeyId' | 'secretAccessKey'>;

export interface LoadedTable {
  readonly 'metadata-location': string;
  readonly metadata: {
    readonly properties: Readonly<Record<string, string>>;
    readonly 'current-schema-id': number;
    readonly schemas: readonly {
      readonly 'schema-id': number;
      readonly fields: readonly { readonly name: string; readonly type: string }[];
    }[];
    readonly snapshots: readonly {
      readonly 'manifest-list': string;
      readonly 'schema-id': number;
      readonly summary: Readonly<Record<string, string>>;
    }[];
  };
  readonly config: Readonly<Record<string, string>>;
}

/** `path` is relative to /v1/. */
export async function callCatalog(user: CatalogUser, path: string, init: RequestInit = {}) {
  const authorization = `Bearer ${user.accessKeyId}:${user.secretAccessKey}`;
  const headers = { authorization, ...init.headers };
  const response = await fetch(`${user.url}/v1/${path}`, { ...init, headers });
  return { status: response.status, body: JSON.parse((await response.text()) || 'null') };
}

/** `name` is `database.table`. Throws unless the table is returned. */
export async function loadTable(user: CatalogUser, name: string): Promise<LoadedTable> {
  const { status, body } = await callCatalog(user, `namespaces/${name.replace('.', '/tables/')}`);
  if (status !== 200) throw new Error(`${status} ${JSON.stringify(body)}`);
  return body as LoadedTable;
}

/** The number of rows in the current snapshot. */
export function rowCount({ metadata }: LoadedTable): number {
  const summary = metadata.snapshots.at(-1)?.summary;
  return Number(summary?.['total-records']) - Number(summary?.['total-position-deletes']);
}

export function filesClient({ config }: Pick<LoadedTable, 'config'>): S3Client {
  return new S3Client({
    endpoint: config['s3.endpoint'] ?? '',
    region: config['s3.region'] ?? '',
    forcePathStyle: true,
    credentials: {
      accessKeyId: config['s3.access-key-id'] ?? '',
      secretAccessKey: config['s3.secret-access-key'] ?? '',
      sessionToken: config['s3.session-token'] ?? '',
    },
  });
}

export function objectAt(location: string) {
  const [, Bucket, Key] = /^s3:\/\/([^/]+)\/(.*)$/.exec(location) ?? [];
  return { Bucket, Key };
}

/** Reads a file with the credentials that came with a table. */
export async function readFile(
  table: Pick<LoadedTable, 'config'>,
  location: string,
): Promise<string> {
  const client = filesClient(table);
  try {
    const { Body } = await client.send(new GetObjectCommand(objectAt(location)));
    return (await Body?.transformToString()) ?? '';
  } finally {
    client.destroy();
  }
}

/** Returns `allowed`, or the name of the error, for a read of the current manifest list. */
export function fileAccess(table: LoadedTable): Promise<string> {
  return readFile(table, table.metadata.snapshots.at(-1)?.['manifest-list'] ?? '').then(
    () => 'allowed',
    (error: S3ServiceException) => error.name,
  );
}
