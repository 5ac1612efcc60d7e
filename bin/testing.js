/**
 * The module that `import 'tessera-db'` loads. It builds a linked clone if necessary, and only then
 * loads the implementation (src/testing.ts), which a static import would require to exist already.
 */
import { createRequire } from 'node:module';

const unbuilt = createRequire(import.meta.url)('./build-clone.cjs').buildClone();
if (unbuilt) throw new Error(unbuilt);

export async function startServer(options) {
  const testing = await import('../dist/testing.js');
  return await testing.startServer(options);
}
