/** Refuses what other stores use to keep tenants apart, because ignoring it would mix their data. */
import { validation } from '../../base/errors.ts';
import type { RequestHead } from '../../http/buffered-route.ts';

/** A tenant is a database, so the header may only repeat that of the URL. */
export function checkTenant({ headers }: RequestHead, database: string): void {
  const tenant = headers['x-scope-orgid'] ?? database;
  if (tenant === database) return;
  throw validation(
    `X-Scope-OrgID is '${tenant}', but the request is for the database '${database}'. ` +
      'Give each tenant the database of its name, or remove the header.',
  );
}

/** The same for a request other than PromQL, which cannot have extra labels either. */
export function checkUnscoped(head: RequestHead, database: string): void {
  checkTenant(head, database);
  const extra = ['extra_label', 'extra_filters[]', 'extra_filters'].find((name) =>
    head.query.has(name),
  );
  if (extra)
    throw validation(`${extra} is supported only in PromQL. Set the labels in the sender.`);
}
