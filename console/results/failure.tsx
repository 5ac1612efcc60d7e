/** Shows the error of a failed statement. */
import { later } from '../later.tsx';
import type { Run } from '../query/run.ts';

const FailedPlace = later(async () => (await import('./failed-place.tsx')).FailedPlace);

export function Failure({ run }: { run: Run }) {
  const { name = '', message = '' } = run.error ?? {};
  return (
    <div class="failure" role="alert">
      <strong>{name === 'Error' ? 'No response' : name}</strong>
      <p>{message}</p>
      <FailedPlace run={run} />
    </div>
  );
}
