/** Shows one row vertically, with all its columns and untruncated values. */
import { useEffect, useRef } from 'preact/hooks';
import { countText } from '../texts.ts';
import { serverTimeText } from '../times.ts';
import type { ResultRows } from './rows.ts';

export interface RowDialogProps {
  readonly rows: ResultRows;
  readonly row: number;
  /** The row's number in the grid's current sort order. */
  readonly number: number;
  readonly close: () => void;
}

export function RowDialog({ rows, row, number, close }: RowDialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  const title = `Row ${countText(number)} of ${countText(rows.length)}`;
  return (
    <dialog ref={dialog} class="row" aria-label={title} onClose={close}>
      <form method="dialog" class="heading">
        <h2>{title}</h2>
        <span class="gap" />
        <button type="submit">Close</button>
      </form>
      <table class="facts">
        <tbody>
          {rows.columns.map(({ name, type, isZoned }, column) => {
            const text = rows.text(row, column);
            const displayed =
              text !== null && type === 'timestamp' && !isZoned ? serverTimeText(text) : text;
            return (
              <tr key={column}>
                <th scope="row">
                  {name} <span class="type">{type}</span>
                </th>
                <td class={displayed === null ? 'null' : ''}>{displayed ?? 'NULL'}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </dialog>
  );
}
