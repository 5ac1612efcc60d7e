import { expect, test } from 'vitest';
import { commandFor } from './own-command.ts';

const CHECKOUT = '/src/tessera';

test.each([
  ['a checkout', CHECKOUT, '/src/tessera/scripts/start.cjs', CHECKOUT, 'npx tessera'],
  [
    'a folder of a checkout',
    CHECKOUT,
    '/src/tessera/bin/tessera.cjs',
    `${CHECKOUT}/docs`,
    'npx tessera',
  ],
  [
    'a checkout that npx has linked into its cache',
    CHECKOUT,
    '/home/ada/.npm/_npx/1/node_modules/.bin/tessera',
    CHECKOUT,
    'npx tessera',
  ],
  [
    'any other folder, for the program of a checkout',
    CHECKOUT,
    '/src/tessera/bin/tessera.cjs',
    '/home/ada',
    '/src/tessera/bin/tessera.cjs',
  ],
  [
    'any other folder, for a checkout with a space in its name',
    "/src/ada's tessera",
    "/src/ada's tessera/bin/tessera.cjs",
    '/',
    "'/src/ada'\\''s tessera/bin/tessera.cjs'",
  ],
  [
    'a global installation',
    '/usr/lib/node_modules/tessera-db',
    '/usr/local/bin/tessera',
    '/home/ada',
    'tessera',
  ],
  [
    'a folder where npx runs it for once',
    '/home/ada/.npm/_npx/1/node_modules/tessera-db',
    '/home/ada/.npm/_npx/1/node_modules/.bin/tessera',
    '/home/ada',
    '/home/ada/.npm/_npx/1/node_modules/tessera-db/bin/tessera.cjs',
  ],
  [
    'a project that depends on it',
    '/src/app/node_modules/tessera-db',
    '/src/app/node_modules/.bin/tessera',
    '/src/app',
    'npx tessera-db',
  ],
])(
  'in %s messages suggest a command that works there',
  (_, programDir, called, directory, command) => {
    expect(commandFor({ programDir, called, workingDir: directory })).toBe(command);
  },
);
