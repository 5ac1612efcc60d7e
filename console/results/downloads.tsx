/** The buttons that download or copy the rows of a result. */
import { useSignal } from '@preact/signals';
import { CopyButton } from '../copy.tsx';
import { ErrorMessage } from '../error-message.tsx';
import { closePopup, popup, togglePopup } from '../popup.ts';
import { countText } from '../texts.ts';
import { downloadResult, downloadRows, type FileFormat, textOfRows } from './download.ts';
import type { ResultRows } from './rows.ts';

/** Maximum number of rows copied to the clipboard. */
const COPIED_MAX = 10_000;

const WHOLE_RESULT = 'Runs the query again, and saves all of its rows';
/** Matches statements that change data, which the server does not run for a download. */
const CHANGE =
  /^(?:\s|--.*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)*(?:alter|comment|delete|undelete|undo|unload|update)\b/i;

type Format = FileFormat | 'arrow' | 'parquet';

/** `name` is the file name without its extension. */
export function Downloads({ rows, sql, name }: { rows: ResultRows; sql: string; name: string }) {
  const isRepeatable = !CHANGE.test(sql);
  const errorText = useSignal('');
  const isSaving = useSignal(false);
  const save = async (format: Format) => {
    closePopup();
    errorText.value = '';
    isSaving.value = true;
    try {
      if (format === 'arrow' || format === 'parquet') await downloadResult(sql, format, name);
      else await downloadRows(rows, format, name);
    } catch (error) {
      errorText.value = `The download failed: ${(error as Error).message}`;
    } finally {
      isSaving.value = false;
    }
  };
  const button = (format: Format, label: string, title?: string) => (
    <button
      type="button"
      class="quiet"
      title={title}
      disabled={isSaving.value}
      onClick={() => save(format)}
    >
      {label}
    </button>
  );
  const first = rows.length > COPIED_MAX ? `, the first ${countText(COPIED_MAX)} rows` : '';
  const copied = { from: 0, until: COPIED_MAX };
  const isOpen = popup.value === 'downloads';
  return (
    <>
      <fieldset class="downloads" aria-label="Download the rows">
        {button('csv', 'CSV', 'Strings that begin like a formula get a leading apostrophe')}
        {button('xlsx', 'Excel')}
        {isRepeatable && button('parquet', 'Parquet', WHOLE_RESULT)}
        <CopyButton
          label="Copy"
          title={`Copy as a Markdown table${first}`}
          text={() => textOfRows(rows, 'markdown', copied)}
        />
        <button
          type="button"
          class="quiet"
          aria-label="More formats"
          title="More formats"
          aria-expanded={isOpen}
          onClick={() => togglePopup('downloads')}
        >
          …
        </button>
        {isOpen && (
          <div class="popup">
            {isRepeatable && button('arrow', 'Arrow', WHOLE_RESULT)}
            {button('jsonl', 'JSON Lines')}
            {button('exact-csv', 'Exact CSV', 'For programs: formulas are not escaped')}
            <CopyButton
              label="Copy as TSV"
              title={`Copy for pasting into a spreadsheet${first}`}
              text={() => textOfRows(rows, 'tsv', copied)}
            />
          </div>
        )}
      </fieldset>
      <ErrorMessage text={errorText.value} />
    </>
  );
}
