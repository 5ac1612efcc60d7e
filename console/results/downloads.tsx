/** The buttons that download or copy the rows of a result. */
import { useSignal } from '@preact/signals';
import { CopyButton } from '../copy.tsx';
import { ErrorMessage } from '../error-message.tsx';
import { closePopup, popup, togglePopup } from '../popup.ts';
import { countText } from '../texts.ts';
import { downloadRows, type FileFormat, textOfRows } from './download.ts';
import type { ResultRows } from './rows.ts';

/** Maximum number of rows copied to the clipboard. */
const COPIED_MAX = 10_000;

/** `name` is the file name without its extension. */
export function Downloads({ rows, name }: { rows: ResultRows; name: string }) {
  const errorText = useSignal('');
  const isSaving = useSignal(false);
  const save = async (format: FileFormat) => {
    closePopup();
    errorText.value = '';
    isSaving.value = true;
    try {
      await downloadRows(rows, format, name);
    } catch (error) {
      errorText.value = `The download failed: ${(error as Error).message}`;
    } finally {
      isSaving.value = false;
    }
  };
  const button = (format: FileFormat, label: string, title?: string) => (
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
        {button('parquet', 'Parquet')}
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
