/** The button that deletes the selected rows of a result, or else the visible ones. */
import { type Signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { later, loadPart } from '../later.tsx';
import type { Run } from '../query/run.ts';
import { runTexts } from '../query/tabs.ts';
import type { Stretch } from '../results/chart.tsx';
import type { Line } from '../results/chart-data.ts';
import { rowsText } from '../texts.ts';
import type { Proposal } from './propose.ts';

const DeleteRows = later(async () => (await import('./delete-rows.tsx')).DeleteRows);

/** The user's selection in a result. */
export interface Marks {
  /** Indexes of the rows that are selected in the grid. */
  readonly marked: Signal<ReadonlySet<number>>;
  /** What is selected in the chart. */
  readonly stretch: Signal<Stretch | undefined>;
  /** The lines that the chart shows, unless it shows all. */
  readonly narrowed: Signal<readonly Line[] | undefined>;
}

export function DeleteButton({ run, marks }: { run: Run; marks: Marks }) {
  const { stretch, narrowed } = marks;
  const marked = marks.marked.value;
  const proposal = useSignal<Proposal | undefined>(undefined);
  const propose = async (range?: Stretch) => {
    const part = await loadPart(() => import('./propose.ts'));
    const whole = marked.size > 0 ? { marked: [...marked] } : { lines: narrowed.value };
    proposal.value = await part?.proposalFor(run, range ? { range, lines: range.lines } : whole);
  };
  useEffect(() => {
    if (stretch.value !== undefined) void propose(stretch.value);
  }, [stretch.value]);
  return (
    <div class="result-foot">
      <button
        type="button"
        class="quiet"
        title="Preview the deletion of these rows"
        onClick={() => void propose()}
      >
        Delete {marked.size > 0 && rowsText(marked.size)}
      </button>
      {proposal.value && (
        <DeleteRows
          proposal={proposal.value}
          close={(isChanged) => {
            proposal.value = undefined;
            stretch.value = undefined;
            if (isChanged) runTexts([run.text]);
          }}
        />
      )}
    </div>
  );
}
