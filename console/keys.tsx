/** The dialog that lists the keyboard shortcuts. */
import { useEffect, useRef } from 'preact/hooks';

const KEYS: readonly (readonly [string, string])[] = [
  ['Ctrl Enter', 'run the selection, or the statement at the cursor'],
  ['Ctrl Shift Enter', 'run all statements'],
  ['Esc', 'stop the query, or close the dialog'],
  ['Ctrl Space', 'complete'],
  ['Ctrl F', 'find and replace'],
  ['Ctrl /', 'toggle line comments'],
  ['F8', 'go to the next error'],
  ['Tab', 'accept a suggestion, or leave the editor'],
  ['↑ ↓ ← →', 'navigate the results (Ctrl C copies a value) or the table list'],
  [
    'Enter',
    'in the results: show the whole row; in the table list: chart a table, or insert a column name',
  ],
  ['Space', 'in the results: select a row for deletion (or Ctrl+click)'],
  ['?', 'this list'],
];

export function Keys({ close }: { close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} class="keys" aria-label="Keyboard shortcuts" onClose={close}>
      <h2>Keyboard shortcuts</h2>
      <dl>
        {KEYS.map(([keys, does]) => (
          <div key={keys}>
            <dt>
              {keys.split(' ').map((key) => (
                <kbd key={key}>{key}</kbd>
              ))}
            </dt>
            <dd>{does}</dd>
          </div>
        ))}
      </dl>
      <form method="dialog">
        <button type="submit">Close</button>
      </form>
    </dialog>
  );
}
