/**
 * The dialog for deleting rows. It shows an editable DELETE statement and the number of rows that
 * it matches. The deletion can be undone from the same dialog.
 */
import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { ErrorMessage } from '../error-message.tsx';
import { queryTexts } from '../server/query.ts';
import { rowsText } from '../texts.ts';
import { undoStatement, withMutationId } from './deletion.ts';

/** Debounce delay before the rows of an edited statement are counted. */
const COUNTED_AFTER_MS = 400;

export interface DeleteRowsProps {
  readonly statement: string;
  /** A description of the rows that the statement matches. */
  readonly hint: string;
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

export function DeleteRows({ statement, hint, close }: DeleteRowsProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const sql = useSignal(statement);
  const count = useCount(sql.value);
  const { done, canUndo, isBusy, errorText, remove, restore } = useDeletion(sql.value);
  useEffect(() => dialog.current?.showModal(), []);
  const isDone = done !== undefined;
  return (
    <dialog ref={dialog} class="action" aria-label="Delete rows" onClose={() => close(isDone)}>
      <form onSubmit={remove}>
        <h2>Delete rows</h2>
        {!isDone && <p class="hint">{hint}</p>}
        <textarea
          aria-label="Statement"
          spellcheck={false}
          rows={6}
          readOnly={isDone}
          value={sql.value}
          onInput={({ currentTarget }) => {
            sql.value = currentTarget.value;
          }}
        />
        <ErrorMessage
          text={errorText || (count instanceof Error && !isDone ? count.message : '')}
        />
        <p role="status">{done ?? (count === undefined ? 'Counting …' : '')}</p>
        <div class="buttons">
          <button type="button" onClick={() => dialog.current?.close()}>
            {isDone ? 'Close' : 'Cancel'}
          </button>
          {!isDone && (
            <button
              type="submit"
              class="stop"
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
    </dialog>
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
