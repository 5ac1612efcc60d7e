/** Undoes the import that the dialog has just finished, with one UNDO IMPORT statement. */
import { useSignal } from '@preact/signals';
import { quotedName, quotedText } from '../../src/base/text/sql-quotes.ts';
import { ErrorMessage } from '../error-message.tsx';
import { queryTexts } from '../server/query.ts';
import { rowsText } from '../texts.ts';

export interface FinishedImport {
  readonly database: string;
  readonly table: string;
  /** The load id under which the rows were stored. */
  readonly load: string;
}

export function newLoadId(): string {
  const words = crypto.getRandomValues(new Uint32Array(2));
  return Array.from(words, (word) => word.toString(36).padStart(7, '0').toUpperCase()).join('');
}

export function UndoImport({ database, table, load }: FinishedImport) {
  const state = useSignal<'ready' | 'running' | number | Error>('ready');
  const undo = async () => {
    state.value = 'running';
    const name = `${quotedName(database)}.${quotedName(table)}`;
    state.value = await queryTexts(`UNDO IMPORT ${quotedText(load)} FROM ${name}`).then(
      (result) => Number(result[0]?.[0]),
      (error: Error) => error,
    );
  };
  if (typeof state.value === 'number') return <p role="status">{rowsText(state.value)} removed.</p>;
  return (
    <>
      <button type="button" disabled={state.value === 'running'} onClick={undo}>
        Undo
      </button>
      <ErrorMessage text={state.value instanceof Error ? state.value.message : ''} />
    </>
  );
}
