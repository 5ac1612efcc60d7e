/**
 * The dialog for deleting rows. It shows an editable DELETE statement and the number of rows that
 * it matches, or the reason why no statement is offered. The deletion can be undone from the same
 * dialog.
 */
import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { ErrorMessage } from '../error-message.tsx';
import { queryTexts } from '../server/query.ts';
import { rowsText } from '../texts.ts';
import { type Deletion, undoStatement, withMutationId } from './deletion.ts';
import type { Proposal } from './propose.ts';

/** Debounce delay before the rows of an edited statement are counted. */
const COUNTED_AFTER_MS = 400;

export interface DeleteRowsProps {
  readonly proposal: Proposal;
  readonly close: (isChanged: boolean) => void;
}

/** Runs the DELETE and, on request, its UNDELETE. `done` is a message that reports the outcome. */
function useDeletion(sql: string) {
  const done = useSignal<string | undefined>(undefined);
  const undoSql = useSignal<string | undefined>(undefined);
  const errorText = useSignal('');
  const isBusy = useSignal(false);
  const run = async (action: () => Promise<string>): Promise<void> => {
    isBusy.value = true;
    errorText.value = '';
    try {
      done.value = await action();
    } catch (error) {
      errorText.value = (error as Error).message;
    }
    isBusy.value = false;
  };
  const remove = (event: SubmitEvent) => {
    event.preventDefault();
    void run(async () => {
      const [[rows, id] = []] = await queryTexts(withMutationId(sql));
      if (id && Number(rows) > 0) undoSql.value = undoStatement(sql, id);
      return `${rowsText(Number(rows))} deleted.`;
    });
  };
  const restore = () =>
    run(async () => {
      const [[rows] = []] = await queryTexts(undoSql.value ?? '');
      undoSql.value = undefined;
      return `${rowsText(Number(rows))} restored.`;
    });
  const state = { done: done.value, canUndo: undoSql.value !== undefined, isBusy: isBusy.value };
  return { ...state, errorText: errorText.value, remove, restore };
}

export function DeleteRows({ proposal, close }: DeleteRowsProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const isChanged = useRef(false);
  useEffect(() => dialog.current?.showModal(), []);
  const leave = () => dialog.current?.close();
  return (
    <dialog
      ref={dialog}
      class="action"
      aria-label="Delete rows"
      onClose={() => close(isChanged.current)}
    >
      {'reason' in proposal ? (
        <form method="dialog">
          <h2>These rows cannot be deleted from here</h2>
          <p>{proposal.reason}</p>
          <p class="hint">You can also write a DELETE statement in the editor.</p>
          <div class="buttons">
            <button type="submit">Close</button>
          </div>
        </form>
      ) : (
        <DeleteForm {...proposal} leave={leave} isChanged={isChanged} />
      )}
    </dialog>
  );
}

interface DeleteFormProps extends Deletion {
  readonly leave: () => void;
  readonly isChanged: { current: boolean };
}

function DeleteForm({ statement, hint, rowsMax, leave, isChanged }: DeleteFormProps) {
  const sql = useSignal(statement);
  const isEdited = sql.value !== statement;
  const count = limited(useCount(sql.value), isEdited ? undefined : rowsMax);
  const { done, canUndo, isBusy, errorText, remove, restore } = useDeletion(sql.value);
  const isDone = done !== undefined;
  isChanged.current = isDone;
  return (
    <form onSubmit={remove}>
      <h2>Delete rows</h2>
      {!isDone && <p>{isEdited ? 'This deletes all rows that your statement matches.' : hint}</p>}
      <textarea
        aria-label="Statement"
        spellcheck={false}
        rows={8}
        readOnly={isDone}
        value={sql.value}
        onInput={({ currentTarget }) => {
          sql.value = currentTarget.value;
        }}
      />
      <ErrorMessage text={errorText || (count instanceof Error && !isDone ? count.message : '')} />
      <p role="status">{done ?? (count === undefined ? 'Counting …' : '')}</p>
      <div class="buttons">
        <button type="button" onClick={leave}>
          {isDone ? 'Close' : 'Cancel'}
        </button>
        {!isDone && (
          <button
            type="submit"
            class="danger"
            disabled={isBusy || !count || count instanceof Error}
          >
            Delete {typeof count === 'number' ? rowsText(count) : 'rows'}
          </button>
        )}
        {canUndo && (
          <button type="button" class="primary" disabled={isBusy} onClick={restore}>
            Undo
          </button>
        )}
      </div>
    </form>
  );
}

/** Turns the count into an error if the statement would delete rows that the user has not seen. */
function limited(count: number | Error | undefined, rowsMax = Number.POSITIVE_INFINITY) {
  if (typeof count !== 'number' || count <= rowsMax) return count;
  return new Error(
    `The statement matches ${rowsText(count)} instead of ${rowsText(rowsMax)}. Run the query ` +
      'again with all dimensions and measure_name, so that the rows can be told apart.',
  );
}

/**
 * Returns the number of rows that the statement matches, or its error; undefined while counting.
 */
function useCount(sql: string): number | Error | undefined {
  const found = useSignal<{ readonly sql: string; readonly count: number | Error } | undefined>(
    undefined,
  );
  useEffect(() => {
    const stopping = new AbortController();
    const { signal } = stopping;
    const explain = async () => {
      // Only for a DELETE does EXPLAIN return the number of affected rows.
      if (!/^\s*delete\b/i.test(sql)) return new Error('This is not a DELETE statement.');
      const [[rows] = []] = await queryTexts(`EXPLAIN ${sql}`, signal);
      return Number(rows);
    };
    const timer = setTimeout(
      () => {
        void explain()
          .catch((error: Error) => error)
          .then((count) => {
            if (!signal.aborted) found.value = { sql, count };
          });
      },
      found.value === undefined ? 0 : COUNTED_AFTER_MS,
    );
    return () => {
      clearTimeout(timer);
      stopping.abort();
    };
  }, [sql]);
  return found.value?.sql === sql ? found.value.count : undefined;
}
