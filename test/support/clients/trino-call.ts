/** Runs statements over the Trino client protocol, page by page, and validates each response. */
import type { SharedTessera } from '../servers/shared-tessera.ts';
import { expectQueryResults } from './trino-schema.ts';

export interface TrinoAnswer {
  readonly names: readonly string[];
  readonly types: readonly string[];
  readonly rows: readonly (readonly unknown[])[];
  readonly error: { readonly errorName: string; readonly message: string } | undefined;
  /** Headers by which the server changes the client's session. */
  readonly changes: Readonly<Record<string, string>>;
  readonly pages: number;
  readonly warnings: readonly { readonly message: string }[];
  readonly updateType?: string;
  readonly updateCount?: number;
}

interface Page extends Pick<TrinoAnswer, 'warnings' | 'updateType' | 'updateCount'> {
  readonly columns?: readonly { readonly name: string; readonly type: string }[];
  readonly data?: readonly (readonly unknown[])[];
  readonly nextUri?: string;
  readonly error?: TrinoAnswer['error'];
}

type Server = Pick<SharedTessera, 'url' | 'accessKeyId' | 'secretAccessKey'>;

/** The headers of an authenticated client, plus any extra headers. */
export function trinoHeaders(
  { accessKeyId, secretAccessKey }: Server,
  more: Readonly<Record<string, string>> = {},
): Record<string, string> {
  const basic = Buffer.from(`${accessKeyId}:${secretAccessKey}`).toString('base64');
  return {
    authorization: `Basic ${basic}`,
    'x-trino-user': accessKeyId,
    'x-trino-client-capabilities': 'PARAMETRIC_DATETIME',
    ...more,
  };
}

export async function trinoCall(
  server: Server,
  sql: string,
  more: Readonly<Record<string, string>> = {},
): Promise<TrinoAnswer> {
  const headers = trinoHeaders(server, more);
  let response = await fetch(`${server.url}/v1/statement`, { method: 'POST', headers, body: sql });
  const changed = [...response.headers].filter(([name]) => name.startsWith('x-trino-'));
  const rows: (readonly unknown[])[] = [];
  for (let pages = 1; ; pages++) {
    if (response.status !== 200) throw new Error(`${response.status}: ${await response.text()}`);
    const page = (await response.json()) as Page;
    expectQueryResults(page);
    const { columns = [], data = [], nextUri, error, updateType, updateCount } = page;
    rows.push(...data);
    if (nextUri === undefined) {
      const names = columns.map(({ name }) => name);
      const types = columns.map(({ type }) => type);
      const update = {
        ...(updateType && { updateType }),
        ...(updateCount !== undefined && { updateCount }),
      };
      const changes = Object.fromEntries(changed);
      return { names, types, rows, error, changes, pages, warnings: page.warnings, ...update };
    }
    response = await fetch(nextUri, { headers });
  }
}
