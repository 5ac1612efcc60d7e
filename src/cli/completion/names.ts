/**
 * Looks up database, table and policy names for completion. It is loaded on demand. Databases and
 * tables come from the server that the command would use. Returns nothing if there is no server, or
 * if the request fails or times out.
 */

import { homedir } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { paginateQuery } from '@aws-sdk/client-timestream-query';
import { MANAGED_POLICIES } from '../../access/api.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import { findServer, queryClient, type ServerAddress } from '../client.ts';
import { findRunningServer } from '../running-server.ts';
import type { Candidates, Values } from './candidates.ts';

/** Total lookup timeout. The user's shell is blocked in the meantime. */
const WAIT_MS_MAX = 1000;

export async function namesFrom(
  names: NonNullable<Values['names']>,
  given: Candidates['given'],
): Promise<readonly string[]> {
  // Completion must not query the network for credentials.
  process.env['AWS_EC2_METADATA_DISABLED'] = 'true';
  // Errors are ignored; the command itself reports them when it runs.
  const found = namesOf(names, given).catch(() => []);
  return await Promise.race([found, setTimeout(WAIT_MS_MAX, [])]);
}

/** A command that takes a data directory completes names only from that directory's server. */
function serverFor(given: Candidates['given']): ServerAddress | undefined {
  const directory = given('directory');
  const path = directory ?? given('data');
  const data = path === undefined ? undefined : expandPath(path);
  const isOwn = directory !== undefined && data !== undefined;
  const endpoint = isOwn ? findRunningServer(data)?.url : given('endpoint');
  if (directory !== undefined && endpoint === undefined) return undefined;
  const flags = {
    ...(data !== undefined && { data }),
    ...(endpoint !== undefined && { endpoint }),
  };
  const server = findServer(flags, 'QUERY');
  return server.url === 'aws' ? undefined : server;
}

async function namesOf(
  names: NonNullable<Values['names']>,
  given: Candidates['given'],
): Promise<readonly string[]> {
  if (names === 'policies') return MANAGED_POLICIES.map(({ name }) => name);
  const server = serverFor(given);
  if (server === undefined) return [];
  const client = queryClient(server);
  const query = async (sql: string) => {
    const found: string[] = [];
    for await (const { Rows = [] } of paginateQuery({ client }, { QueryString: sql })) {
      found.push(...Rows.map(({ Data }) => Data?.[0]?.ScalarValue ?? ''));
    }
    return found;
  };
  if (names === 'databases') return await query('SHOW DATABASES');
  const database = given('database');
  const databases = database === undefined ? await query('SHOW DATABASES') : [database];
  const tables = await Promise.all(
    databases.map(async (each) => {
      const found = await query(`SHOW TABLES FROM ${quotedName(each)}`);
      return names === 'tables' ? found : found.map((table) => `${each}.${table}`);
    }),
  );
  return [...new Set(tables.flat())];
}

/** Expands `~` and variables, which the shell leaves alone during completion. */
function expandPath(text: string): string {
  return text
    .replace(/^~(?=\/|$)/, homedir())
    .replaceAll(/\$(\w+)|\$\{(\w+)\}/g, (all, name, other) => process.env[name ?? other] ?? all);
}
