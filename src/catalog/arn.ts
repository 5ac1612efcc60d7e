/**
 * Parses and formats the Amazon Resource Names (ARNs) of Timestream resources:
 *
 *     arn:<partition>:timestream:<region>:<account>:database/<database>[/table/<table>]
 *     arn:<partition>:timestream:<region>:<account>:scheduled-query/<name>-<sixteen digits>
 *
 * A scheduled query's name may contain slashes. One catalog serves all regions, so an ARN may name
 * any region, but its account must be the caller's.
 */
import { databaseResource, tableResource } from '../base/caller.ts';

export interface ArnScope {
  readonly region: string;
  readonly accountId: string;
}

export type ParsedArn =
  | { readonly kind: 'database'; readonly accountId: string; readonly database: string }
  | {
      readonly kind: 'table';
      readonly accountId: string;
      readonly database: string;
      readonly table: string;
    }
  | { readonly kind: 'scheduled-query'; readonly accountId: string; readonly id: string };

const ARN = /^arn:aws[a-z-]*:timestream:[a-zA-Z0-9-]+:([0-9]{12}):(.+)$/;
const RESOURCE = /^(?:database\/([^/]+)(?:\/table\/([^/]+))?|scheduled-query\/(.+))$/;

export function databaseArn(scope: ArnScope, database: string): string {
  return resourceArn(scope, databaseResource(database));
}

export function tableArn(scope: ArnScope, database: string, table: string): string {
  return resourceArn(scope, tableResource({ database, table }));
}

export function scheduledQueryArn(scope: ArnScope, id: string): string {
  return resourceArn(scope, `scheduled-query/${id}`);
}

/** Returns the ARN for a resource path. */
export function resourceArn({ region, accountId }: ArnScope, resource: string): string {
  return `arn:${partitionOf(region)}:timestream:${region}:${accountId}:${resource}`;
}

/** Returns undefined unless the string is a database, table or scheduled query ARN. */
export function parseArn(arn: string): ParsedArn | undefined {
  const [, accountId, resource] = ARN.exec(arn) ?? [];
  if (accountId === undefined || resource === undefined) return undefined;
  const [, database, table, id] = RESOURCE.exec(resource) ?? [];
  if (id !== undefined) return { kind: 'scheduled-query', accountId, id };
  if (database === undefined) return undefined;
  return table === undefined
    ? { kind: 'database', accountId, database }
    : { kind: 'table', accountId, database, table };
}

export function partitionOf(region: string): string {
  if (region.startsWith('cn-')) return 'aws-cn';
  return region.startsWith('us-gov-') ? 'aws-us-gov' : 'aws';
}
