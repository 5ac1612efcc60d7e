/**
 * Temporary credentials with which engines read one table's files. They are issued when a table is
 * loaded, and are stateless:
 *
 *     access key id   TABLE-<table>-<expiry time>-<the access key that loaded the table, in hex>
 *     secret          a hash of the id and a secret private to this process
 *
 * They grant nothing by themselves: served-files.ts authorizes each request as that access key.
 */
import { createHmac } from 'node:crypto';
import type { TableId } from '../../base/brand.ts';
import { SNAPSHOT_TTL_MS } from '../../base/limits/requests.ts';
import type { Clock } from '../../host/clock.ts';
import { randomId } from '../../host/random-id.ts';

export interface TableKey {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

/** What a table key was issued for. */
export interface TableGrant {
  readonly table: TableId;
  /** The id of the access key that loaded the table. */
  readonly issuedTo: string;
}

const ID = /^TABLE-(\d+)-(\d+)-([\da-f]*)$/;
const SECRET_LENGTH = 52;

export class TableKeys {
  readonly #secret = randomId(SECRET_LENGTH);
  readonly #clock: Pick<Clock, 'nowMs'>;

  constructor(clock: Pick<Clock, 'nowMs'>) {
    this.#clock = clock;
  }

  issue({ table, issuedTo }: TableGrant): TableKey {
    const untilMs = Math.floor(this.#clock.nowMs()) + SNAPSHOT_TTL_MS;
    const accessKeyId = `TABLE-${table}-${untilMs}-${Buffer.from(issuedTo).toString('hex')}`;
    return { accessKeyId, secretAccessKey: this.#hashOf(accessKeyId) };
  }

  /** Undefined for other keys, and for expired ones. */
  secretOf(accessKeyId: string): string | undefined {
    const [, , until] = ID.exec(accessKeyId) ?? [];
    if (until === undefined || Number(until) < this.#clock.nowMs()) return undefined;
    return this.#hashOf(accessKeyId);
  }

  /** Undefined for other keys. The key's signature must have been verified. */
  grantOf(accessKeyId: string): TableGrant | undefined {
    const [, table, , issuedTo] = ID.exec(accessKeyId) ?? [];
    if (issuedTo === undefined) return undefined;
    return { table: Number(table) as TableId, issuedTo: Buffer.from(issuedTo, 'hex').toString() };
  }

  #hashOf(accessKeyId: string): string {
    return createHmac('sha256', this.#secret).update(accessKeyId).digest('base64url');
  }
}
