/**
 * Gives clients a consistent catalog across cluster members. Another member may have just created a
 * table, so before an operation fails for a missing table or database or for lack of permission,
 * this member catches up with the metadata log and retries once. Changes that other members must
 * not miss go through a barrier (cluster/catalog-barrier.ts).
 */
import { ServiceError } from '../../base/errors.ts';
import type { Catalog } from '../../catalog/api.ts';
import type { CatalogBarrier } from '../../cluster/api.ts';
import type { Handler } from './operation.ts';

/** Delays the response until all members have applied the change, up to a time limit. */
export function knownToMembers(handler: Handler, barrier: CatalogBarrier): Handler {
  return async (body, context) => {
    const response = await handler(body, context);
    await barrier.pass();
    return response;
  };
}

export function withLatestCatalog(handler: Handler, catalog: Catalog): Handler {
  return async (body, context) => {
    const { state } = catalog;
    try {
      return await handler(body, context);
    } catch (error) {
      if (!(error instanceof ServiceError) || !mayBeLate(error)) throw error;
      await catalog.catchUp();
      if (catalog.state === state) throw error;
      return await handler(body, context);
    }
  };
}

/** A table that is not in the local catalog yet lacks the tags that policies may depend on. */
function mayBeLate({ name, message }: ServiceError): boolean {
  return name === 'AccessDeniedException' || /does not exist/.test(message);
}
