/**
 * What keeps the catalogs of a cluster's members together, as clients see it. Another member may
 * have made a table a moment ago: before an operation is refused because a table or database does
 * not exist, or because no policy allows it, the member takes in everything that is recorded, and
 * tries once more. Changes that the other members must not miss are told to them
 * (cluster/catalog-barrier.ts).
 */
import { ServiceError } from '../../base/errors.ts';
import type { Catalog } from '../../catalog/api.ts';
import type { CatalogBarrier } from '../../cluster/api.ts';
import type { Handler } from './operation.ts';

/** Answers when all members know what has changed, if they hear of it in time. */
export function knownToMembers(handler: Handler, barrier: CatalogBarrier): Handler {
  return async (body, context) => {
    const answer = await handler(body, context);
    await barrier.pass();
    return answer;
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

/** A table that is not known here yet has no tags, by which policies may allow its use. */
function mayBeLate({ name, message }: ServiceError): boolean {
  return name === 'AccessDeniedException' || /does not exist/.test(message);
}
