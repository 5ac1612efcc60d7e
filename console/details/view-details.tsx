/** The details of a view: its definition and, if it is materialized, how much of it is stored. */
import { quotedText } from '../../src/base/text/sql-quotes.ts';
import { quotedName } from '../../src/query/edit/api.ts';
import type { ViewKind } from '../server/schema.ts';
import { useRows } from '../server/use-rows.ts';
import { countText } from '../texts.ts';
import type { TableName } from './address.ts';

const EVERY_MS = 5000;

export function ViewDetails({ name, kind }: { name: TableName; kind: ViewKind }) {
  const found = useRows(`SHOW CREATE VIEW ${quotedName(name.database)}.${quotedName(name.table)}`);
  return (
    <>
      {kind === 'materialized view' && <Progress {...name} />}
      <h2>Definition</h2>
      {found instanceof Error ? <p class="error">{found.message}</p> : <pre>{found?.[0]?.[0]}</pre>}
    </>
  );
}

function Progress({ database, table }: TableName) {
  const found = useRows(
    `SELECT stale_bins, progress FROM system.metadata.materialized_views
WHERE schema_name = ${quotedText(database)} AND name = ${quotedText(table)}`,
    EVERY_MS,
  );
  const row = Array.isArray(found) ? found[0] : undefined;
  if (row === undefined) return null;
  const [bins = 0, progress = 0] = row.map(Number);
  return (
    <p class="hint" role="status">
      {bins === 0
        ? 'No bin awaits a refresh.'
        : `Refreshing: ${Math.floor(100 * progress)} % done, bins left: ${countText(bins)}.`}{' '}
      Queries compute bins that are not stored yet from the source.
    </p>
  );
}
