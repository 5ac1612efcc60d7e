/** What the catalog and its files need from a server that has started. */
import { ServiceError } from '../../base/errors.ts';
import type { Catalog } from '../../catalog/api.ts';
import type { TableSnapshots } from './table-snapshots.ts';

export interface IcebergDeps {
  readonly catalog: Catalog;
  readonly snapshots: TableSnapshots;
  /** Absent for a single server. */
  readonly member?:
    | {
        /** Engines read files at this URL, because other members do not have them. */
        readonly url: string;
        /** Waits until the catalog has every change that another member has acknowledged. */
        readonly untilCurrent: () => Promise<void> | undefined;
      }
    | undefined;
}

/** Throws a retryable error while the server is starting, or is cut off from its cluster. */
export async function whenCurrent(deps: IcebergDeps | undefined): Promise<IcebergDeps> {
  if (deps === undefined) {
    throw new ServiceError('ServiceUnavailableException', 'The server is starting.');
  }
  await deps.member?.untilCurrent();
  return deps;
}
