/**
 * The entry point of the console, a browser application that uses the server's public API.
 *
 *   session ─► shell ─► pages: query/ (editor) with schema/ and results/
 *   server/    API client
 */
import { render } from 'preact';
import { openLink } from './query/link.ts';
import { openSession } from './session.ts';
import { Shell } from './shell.tsx';

// A link opened in this window changes only the URL fragment, so force a reload.
addEventListener('hashchange', () => {
  if (/^#(query|saved|sign-in)=/.test(location.hash)) location.reload();
});
openLink();
render(<Shell />, document.body);
void openSession();
