/** Pins the current result to a dashboard, and creates the dashboard if it does not exist. */

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { ErrorMessage } from '../error-message.tsx';
import { closePopup } from '../popup.ts';
import type { Run } from '../query/run.ts';
import { chosenTable, tab, timeRange, titleOf } from '../query/tabs.ts';
import { aheadMsOf, pastOf } from '../query/time-range.ts';
import { readSavedViews, viewsOf } from '../saved/saved-views.ts';
import { changeBoard, type Panel, shownSettings } from './board.ts';

export function Pin({ run }: { run: Run }) {
  const errorText = useSignal('');
  const fail = (error: Error) => {
    errorText.value = error.message;
  };
  useEffect(() => void readSavedViews().catch(fail), []);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const [title = '', board = ''] = ['title', 'board'].map((name) =>
      String(fields.get(name)).trim(),
    );
    const aheadMs = run.text.includes('$__') ? aheadMsOf(timeRange.value, Date.now()) : 0;
    const panel: Panel = {
      title,
      text: run.text,
      look: tab.value.chartOptions.value,
      ...(/\$__(database|table)/.test(run.text) &&
        chosenTable.value && { table: chosenTable.value }),
      ...(aheadMs > 0 && { aheadMs }),
    };
    const show = () => {
      closePopup();
      location.hash = `dashboards=${encodeURIComponent(board)}`;
    };
    // The future belongs to the panel, so that it does not squeeze the charts of other panels.
    const settings = {
      ...shownSettings(),
      ...(aheadMs > 0 && { range: pastOf(timeRange.value, Date.now()) }),
    };
    changeBoard(board, (old) => ({ ...settings, ...old, panels: [...old.panels, panel] })).then(
      show,
      fail,
    );
  };
  const boards = viewsOf('DASHBOARD');
  return (
    <form class="popup pin" onSubmit={submit}>
      <label>
        Title
        <input name="title" required autofocus defaultValue={titleOf(run.text)} />
      </label>
      <label>
        Dashboard
        <input name="board" required list="boards" defaultValue={boards[0]?.Name ?? 'Overview'} />
        <datalist id="boards">
          {boards.map(({ Name }) => (
            <option key={Name} value={Name} />
          ))}
        </datalist>
      </label>
      <ErrorMessage text={errorText.value} />
      <button type="submit" class="primary">
        Pin
      </button>
    </form>
  );
}
