import { expect, test } from 'vitest';
import { AuditLog } from './audit-log.ts';

const SECRET = 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY';

test.each([
  ['TSRAKEY', 'TSRAKEY'],
  [`TSRAKEY%3A${SECRET}`, 'TSRAKEY…'],
  [`TSRAKEY:${SECRET}`, 'TSRAKEY…'],
  [SECRET, 'wJal…'],
])('the unknown key id %s is logged as %s', (accessKeyId, logged) => {
  const lines: unknown[] = [];
  const logger = { info: (line: unknown) => void lines.push(line) };
  const log = new AuditLog({ clock: { elapsedMs: () => 0 }, logger });
  log.refused({ operation: 'Query', accountId: undefined, accessKeyId }, 'unauthorized access');
  expect(lines).toMatchObject([{ accessKeyId: logged }]);
});
