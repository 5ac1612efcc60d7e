/** The dialog that lists the keyboard shortcuts. */
import { useEffect, useRef } from 'preact/hooks';

const KEYS: readonly (readonly [string, string])[] = [
  ['Ctrl Enter', 'run the selection, or the statement at the cursor'],
  ['Ctrl Shift Enter', 'run all statements'],
  ['Esc', 'stop the query; close what is open'],
  ['Ctrl Space', 'complete'],
  ['Ctrl F', 'find and replace'],
  ['Ctrl /', 'comment lines out'],
  ['F8', 'go to the next mistake'],
  ['Tab', 'leave the editor; in a list of proposals, take one'],
  ['↑ ↓ ← →', 'move in the rows, where Ctrl C copies a value, and in the list of tables'],
  [
    'Enter',
    'in the rows: show all of one; in the list of tables: draw a table, or write the name of a column',
  ],
  ['Space', 'in the rows: mark one, for Delete; also by Ctrl and a click'],
  ['?', 'this list'],
];

export function Keys({ close }: { close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} class="keys" aria-label="Keys" onClose={close}>
      <h2>Keys</h2>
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
