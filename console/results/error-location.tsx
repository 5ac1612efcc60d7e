/** Shows the position of an error in its statement, with a button that jumps to it. */
import { caretAt, locateError } from '../../src/query/edit/api.ts';
import { markIn } from '../query/check.ts';
import { revealOffset } from '../query/open-editor.ts';
import type { Run } from '../query/run.ts';
import { tab } from '../query/tabs.ts';
import { knownSchema } from '../server/schema.ts';

export function ErrorLocation({ run: { text, expanded, error } }: { run: Run }) {
  const position = locateError(expanded.sql, error?.message ?? '');
  if (position === undefined) return null;
  const at = Math.min(expanded.origin(position.at), text.length);
  const mark = markIn(text, expanded, knownSchema);
  // The editor's diagnostic may repeat the server's message, which is removed from the hint.
  const isHere = mark && (mark.from === at || at === text.length);
  const hint = isHere ? mark.text.replace(position.text, '').replace(/^; /, '') : '';
  // The statement may have been edited since, or may occur twice in the editor.
  const whole = tab.value.text.value;
  const from = whole.indexOf(text);
  const line = whole.slice(0, from + at).split('\n').length;
  return (
    <>
      <pre>{caretAt(text, at, hint.charAt(0).toLowerCase() + hint.slice(1))}</pre>
      {from >= 0 && (
        <button type="button" onClick={() => revealOffset(from + at)}>
          Go to line {line}
        </button>
      )}
    </>
  );
}
