/** Lets the user say how the lines of a CSV file are to be read, as flags of the command do. */
import type { Signal } from '@preact/signals';
import { AmbiguousLines, type SourceHints, type Survey } from '../../src/import/send/api.ts';

interface Props {
  readonly hints: Signal<SourceHints>;
}

export function Unreadable({ error, hints }: Props & { readonly error: Error }) {
  if (!(error instanceof AmbiguousLines)) return <p class="error">{error.message}</p>;
  return (
    <div class="advice">
      <p>{error.why}</p>
      {error.readings.map(({ when, hints: chosen }) => (
        <button
          key={when}
          type="button"
          onClick={() => {
            hints.value = { ...hints.value, ...chosen };
          }}
        >
          Continue {when}
        </button>
      ))}
    </div>
  );
}

/** Is offered only if some rows have too few values. */
export function ShortRows({ found, hints }: Props & { readonly found: Survey | Error }) {
  const { hasShortRows = false } = hints.value;
  const fault = found instanceof Error ? found.message : found.firstFault;
  if (!hasShortRows && !fault?.includes('--short-rows')) return null;
  return (
    <label>
      <input
        type="checkbox"
        checked={hasShortRows}
        onChange={() => {
          hints.value = { ...hints.value, hasShortRows: !hasShortRows };
        }}
      />{' '}
      Accept rows that lack their last values
    </label>
  );
}
