/** Shows the profile of a statement: step timings, the data it read and tuning advice. */
import { type FactColumn, FactTable } from '../fact-table.tsx';
import type { Run } from '../query/run.ts';
import { isQuery } from '../server/query.ts';
import { useRows } from '../server/use-rows.ts';
import { bytesText, countText, msText } from '../texts.ts';
import { type OperatorFacts, type PlanFacts, planFacts, type ScanFacts } from './plan-facts.ts';

export function Plan({ run }: { run: Run }) {
  const { sql } = run.expanded;
  const rows = useRows(isQuery(sql) ? `EXPLAIN ANALYZE ${sql}` : undefined);
  if (!isQuery(sql)) return <p class="no-rows fault">Only queries have a plan.</p>;
  if (rows === undefined) {
    return <p class="no-rows hint">Rerunning the statement to profile it …</p>;
  }
  if (rows instanceof Error) return <p class="no-rows fault">{rows.message}</p>;
  const found = planFacts(rows.map(([line]) => line ?? ''));
  return (
    <div class="plan">
      {found.advice.map((text) => (
        <p key={text} class="advice">
          {text}
        </p>
      ))}
      <Steps steps={found.steps} />
      {found.operators.length > 0 && (
        <>
          <h3>Operators</h3>
          <FactTable
            rows={found.operators}
            keyOf={({ ordinal }) => String(ordinal)}
            columns={OPERATOR_COLUMNS}
          />
        </>
      )}
      {found.scans.length > 0 && (
        <>
          <h3>Scans</h3>
          <FactTable rows={found.scans} keyOf={({ name }) => name} columns={SCAN_COLUMNS} />
        </>
      )}
      <h3>Plan</h3>
      <pre>{found.tree.join('\n')}</pre>
    </div>
  );
}

function Steps({ steps }: Pick<PlanFacts, 'steps'>) {
  const longest = Math.max(...steps.map(({ ms }) => ms));
  return (
    <>
      <h3>Time</h3>
      <table class="bars">
        <tbody>
          {steps.map(({ name, ms }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td class="number">{msText(ms)}</td>
              <td class="bar">
                <meter min={0} max={longest} value={ms} aria-label={name} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}

/** Spaces that the browser does not collapse. */
const INDENT = '\u00a0'.repeat(4);
const bound = ({ ms }: OperatorFacts) => (ms === undefined ? '≤ ' : '');

const OPERATOR_COLUMNS: readonly FactColumn<OperatorFacts>[] = [
  { head: 'Operator', kind: 'name', cell: ({ depth, name }) => INDENT.repeat(depth) + name },
  { head: 'Rows', kind: 'number', cell: (each) => bound(each) + countText(each.rows) },
  { head: 'Size', kind: 'number', cell: (each) => bound(each) + bytesText(each.bytes) },
  { head: 'Time', kind: 'number', cell: ({ ms }) => (ms === undefined ? '–' : msText(ms)) },
];

const share = (of: ScanFacts['tiles']) => (of ? `${of.read} of ${of.all}` : '–');

const SCAN_COLUMNS: readonly FactColumn<ScanFacts>[] = [
  { head: 'Scan', kind: 'name', cell: ({ name }) => name },
  { head: 'Tiles', kind: 'number', cell: ({ tiles }) => share(tiles) },
  { head: 'Objects', kind: 'number', cell: ({ objects }) => share(objects) },
  { head: 'Rows', kind: 'number', cell: ({ rows }) => countText(rows) },
  { head: 'Size', kind: 'number', cell: ({ bytes }) => bytesText(bytes) },
  { head: 'Pruned by', cell: ({ notes }) => notes.replace(/^pruned by /, '') || '–' },
];
