/** The sign-in form, for users who did not follow the link that the server prints. */
import { useSignal } from '@preact/signals';
import { OWN_COMMAND } from './own-command.ts';
import { isKeyRejected } from './server/request.ts';
import { signIn } from './session.ts';

export function SignIn() {
  const errorText = useSignal<string | undefined>(undefined);
  const isBusy = useSignal(false);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const text = (name: string) => String(fields.get(name) ?? '').trim();
    isBusy.value = true;
    errorText.value = undefined;
    try {
      const key = { id: text('id'), secret: text('secret'), region: text('region') };
      const isTaken = await signIn(key, { isKept: fields.get('keep') !== null });
      if (!isTaken)
        errorText.value = 'The server rejected this key. Check the access key id and the secret.';
    } catch (error) {
      errorText.value = (error as Error).message;
    }
    isBusy.value = false;
  };
  return (
    <main class="sign-in">
      <form onSubmit={submit}>
        <h1>Tessera</h1>
        {isKeyRejected.value && (
          <p class="error">The server no longer accepts the key that you signed in with.</p>
        )}
        <WhereKeysAre />
        <label>
          Access key id
          <input name="id" required autocomplete="username" spellcheck={false} autofocus />
        </label>
        <label>
          Secret access key
          <input name="secret" type="password" required autocomplete="current-password" />
        </label>
        <label>
          Region
          <input name="region" required defaultValue="us-east-1" spellcheck={false} />
        </label>
        <label class="check">
          <input name="keep" type="checkbox" />
          Remember me in this browser
        </label>
        {errorText.value !== undefined && (
          <p class="error" role="alert">
            {errorText.value}
          </p>
        )}
        <button type="submit" class="primary" disabled={isBusy.value}>
          Sign in
        </button>
      </form>
    </main>
  );
}

function WhereKeysAre() {
  return (
    <p>
      Sign in with an access key of this server. It prints one when it starts.
      {OWN_COMMAND !== '' && (
        <>
          {' '}
          In the directory where it was started, <code>{OWN_COMMAND} env</code> prints a sign-in
          link.
        </>
      )}
    </p>
  );
}
