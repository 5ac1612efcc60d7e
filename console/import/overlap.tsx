/** Asks what to do with files that share rows with earlier imports, as flags of the command do. */
import type { OverlapChoice, OverlappingFiles } from '../../src/import/send/api.ts';

interface Props {
  readonly error: OverlappingFiles;
  readonly choose: (choice: OverlapChoice) => void;
}

export function Overlap({ error: { why, replaceable }, choose }: Props) {
  return (
    <div class="advice">
      <p role="alert">{why}</p>
      {replaceable.length > 0 && (
        <button type="button" onClick={() => choose({ replace: replaceable })}>
          Replace the earlier import
        </button>
      )}
      <button type="button" onClick={() => choose({ asNew: true })}>
        Add all rows as new
      </button>
    </div>
  );
}
