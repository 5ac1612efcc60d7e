/** The button that deletes the selected rows of a result, or all rows that its query matches. */
import { type Signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { later, loadPart } from '../later.tsx';
import type { Run } from '../query/run.ts';
import { runTexts } from '../query/tabs.ts';
import { rowsText } from '../texts.ts';
import type { Proposal } from './propose.ts';

const DeleteRows = later(async () => (await import('./delete-rows.tsx')).DeleteRows);

export interface DeleteButtonProps {
  readonly run: Run;
  /** Indexes of the selected rows. */
  readonly marked: ReadonlySet<number>;
  /** The time range selected in the chart. */
  readonly stretch: Signal<readonly [fromMs: number, toMs: number] | undefined>;
}

export function DeleteButton({ run, marked, stretch }: DeleteButtonProps) {
  const proposal = useSignal<Proposal | undefined>(undefined);
  const propose = async (range?: readonly [number, number]) => {
    const part = await loadPart(() => import('./propose.ts'));
    proposal.value = await part?.proposalFor(run, marked, range);
  };
  useEffect(() => {
    if (stretch.value !== undefined) void propose(stretch.value);
  }, [stretch.value]);
  return (
    <>
      <button
        type="button"
        class="quiet"
        title="Preview the matching rows and delete them"
        onClick={() => void propose()}
      >
        Delete {marked.size > 0 && rowsText(marked.size)}
      </button>
      {proposal.value && (
        <DeleteRows
          {...proposal.value}
          close={(isChanged) => {
            proposal.value = undefined;
            stretch.value = undefined;
            if (isChanged) runTexts([run.text]);
          }}
        />
      )}
    </>
  );
}
