/** For tests that do not look at what the log says of changes. */
import { AuditLog } from '../../src/access/api.ts';

export const NO_TRAIL = new AuditLog({ clock: { elapsedMs: () => 0 }, logger: { info() {} } });
