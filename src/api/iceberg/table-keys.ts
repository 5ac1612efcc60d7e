/**
 * Temporary credentials with which engines read one table's files. They are issued when a table is
 * loaded, and are stateless:
 *
 *     access key id   TABLE-<table>-<expiry time>
 *     secret          a hash of the id and a secret private to this process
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

const ID = /^TABLE-(\d+)-(\d+)$/;
const SECRET_LENGTH = 52;

export class TableKeys {
  readonly #secret = randomId(SECRET_LENGTH);
  readonly #clock: Pick<Clock, 'nowMs'>;

  constructor(clock: Pick<Clock, 'nowMs'>) {
    this.#clock = clock;
  }

  issue(table: TableId): TableKey {
    const accessKeyId = `TABLE-${table}-${Math.floor(this.#clock.nowMs()) + SNAPSHOT_TTL_MS}`;
    return { accessKeyId, secretAccessKey: this.#hashOf(accessKeyId) };
  }

  /** Undefined for other keys, and for expired ones. */
  secretOf(accessKeyId: string): string | undefined {
    const [, , until] = ID.exec(accessKeyId) ?? [];
    if (until === undefined || Number(until) < this.#clock.nowMs()) return undefined;
    return this.#hashOf(accessKeyId);
  }

  /** The table for which a key is. */
  tableOf(accessKeyId: string): string | undefined {
    return ID.exec(accessKeyId)?.[1];
  }

  #hashOf(accessKeyId: string): string {
    return createHmac('sha256', this.#secret).update(accessKeyId).digest('base64url');
  }
}
