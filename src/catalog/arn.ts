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
import { hash32 } from '../base/hash.ts';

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

function partitionOf(region: string): string {
  if (region.startsWith('cn-')) return 'aws-cn';
  return region.startsWith('us-gov-') ? 'aws-us-gov' : 'aws';
}

const SERVICE_ALIAS = 'alias/aws/timestream';
const ALIAS_ARN = /^(arn:aws[a-z-]*:kms:[^:]*:[^:]*:)(alias\/.+)$/;

/**
 * Normalizes a KMS key reference to a key ARN, which is what Timestream always returns. Tessera has
 * no key service, so an alias maps to a key ID derived from a hash of its ARN.
 *
 * Without `kmsKeyId`, returns the ARN of the service's default key.
 */
export function kmsKeyArn(scope: ArnScope, kmsKeyId = SERVICE_ALIAS): string {
  const { region, accountId } = scope;
  const prefix = `arn:${partitionOf(region)}:kms:${region}:${accountId}:`;
  if (kmsKeyId.startsWith('alias/')) return `${prefix}key/${keyIdOf(prefix + kmsKeyId)}`;
  const [, aliasPrefix] = ALIAS_ARN.exec(kmsKeyId) ?? [];
  if (aliasPrefix !== undefined) return `${aliasPrefix}key/${keyIdOf(kmsKeyId)}`;
  return kmsKeyId.startsWith('arn:') ? kmsKeyId : `${prefix}key/${kmsKeyId}`;
}

/** The ID is formatted like a version 4 UUID. */
function keyIdOf(aliasArn: string): string {
  const hex = [0, 1, 2, 3]
    .map((seed) => hash32(aliasArn, seed).toString(16).padStart(8, '0'))
    .join('');
  const groups = [
    hex.slice(0, 8),
    hex.slice(8, 12),
    `4${hex.slice(13, 16)}`,
    `a${hex.slice(17, 20)}`,
    hex.slice(20),
  ];
  return groups.join('-');
}
