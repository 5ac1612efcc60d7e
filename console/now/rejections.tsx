/** Lists where records have been rejected, with the latest reason. It is hidden if none were. */
import { type RejectionRow, useRejections } from '../details/use-rejections.ts';
import { type FactColumn, FactTable } from '../fact-table.tsx';
import { countText } from '../texts.ts';
import { minuteText } from '../times.ts';

const COLUMNS: readonly FactColumn<RejectionRow>[] = [
  {
    head: 'Destination',
    kind: 'name',
    cell: ({ DatabaseName, TableName }) => [DatabaseName, TableName].filter(Boolean).join('.'),
  },
  { head: 'Records', kind: 'number', cell: ({ Records }) => countText(Records) },
  { head: 'Latest', cell: ({ Time = 0 }) => minuteText(Time * 1000) },
  { head: 'Reason', kind: 'text', cell: ({ Reason }) => Reason },
];

export function Rejections() {
  const rows = useRejections();
  if (rows.length === 0) return null;
  return (
    <>
      <h2>Rejected records</h2>
      <FactTable rows={rows} keyOf={(row) => JSON.stringify(row)} columns={COLUMNS} />
    </>
  );
}
