/** Lists the account's saved queries, with a form to save the current one. */

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { CopyButton } from '../copy.tsx';
import { ErrorMessage } from '../error-message.tsx';
import { closePopup } from '../popup.ts';
import { linkToSaved, openSaved, type SavedQuery } from '../query/link.ts';
import { tab, view } from '../query/tabs.ts';
import { deleteView, readSavedViews, savedViews, saveView, viewsOf } from './saved-views.ts';

export function SavedQueries() {
  const errorText = useSignal('');
  const attempt = (action: Promise<void>) => {
    errorText.value = '';
    action.catch((error: Error) => {
      errorText.value = error.message;
    });
  };
  useEffect(() => attempt(readSavedViews()), []);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const name = String(new FormData(form).get('name')).trim();
    const { text, chartOptions } = tab.value;
    const content = {
      text: text.value,
      look: chartOptions.value,
      view: view.value,
    } satisfies SavedQuery;
    attempt(saveView('QUERY', name, content).then(() => form.reset()));
  };
  const all = viewsOf('QUERY');
  return (
    <div class="popup history">
      <form class="save" onSubmit={submit}>
        <input name="name" required placeholder="Save this query as" aria-label="Name" autofocus />
        <button type="submit">Save</button>
      </form>
      <ErrorMessage text={errorText.value} />
      <ul>
        {all.map(({ Name }) => (
          <li key={Name} class="saved">
            <button
              type="button"
              class="quiet"
              onClick={() => {
                openSaved(Name);
                closePopup();
              }}
            >
              {Name}
            </button>
            <CopyButton
              label="Copy link"
              title={`Link to ${Name}`}
              text={() => linkToSaved(Name)}
            />
            <button
              type="button"
              class="quiet"
              aria-label={`Delete ${Name}`}
              onClick={() => attempt(deleteView('QUERY', Name))}
            >
              ×
            </button>
          </li>
        ))}
        {savedViews.value && all.length === 0 && (
          <li class="hint">Saved queries are shared with all users of this account.</li>
        )}
      </ul>
    </div>
  );
}
