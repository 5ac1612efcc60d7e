/**
 * Normalizes a KMS key reference to a key ARN, which is what Timestream always returns. Tessera has
 * no key service, so an alias maps to a key ID derived from a hash of its ARN.
 */
import { hash32 } from '../../base/bytes/hash.ts';
import { type ArnScope, partitionOf } from '../arn.ts';

const SERVICE_ALIAS = 'alias/aws/timestream';
const ALIAS_ARN = /^(arn:aws[a-z-]*:kms:[^:]*:[^:]*:)(alias\/.+)$/;

/** Without `kmsKeyId`, returns the ARN of the service's default key. */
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
