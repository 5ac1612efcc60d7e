/** Shows the error of a failed statement. */
import { later } from '../later.tsx';
import type { Run } from '../query/run.ts';

const ErrorLocation = later(async () => (await import('./error-location.tsx')).ErrorLocation);

export function Failure({ run }: { run: Run }) {
  const { name = '', message = '' } = run.error ?? {};
  return (
    <div class="failure" role="alert">
      <strong>{name === 'Error' ? 'No response' : name}</strong>
      <p>{message}</p>
      <ErrorLocation run={run} />
    </div>
  );
}
