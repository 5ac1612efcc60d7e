/** Lists the lines and files that an import neither stores nor rejects. */
import { describeIgnored, type Survey } from '../../src/import/send/api.ts';

export function Ignored({ survey }: { readonly survey: Survey }) {
  return (
    <>
      {describeIgnored(survey.ignored, false).map((line) => (
        <p key={line} class="hint">
          Ignored {line}
        </p>
      ))}
    </>
  );
}
