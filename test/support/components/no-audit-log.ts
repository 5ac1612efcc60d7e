/** A no-op audit log, for tests that do not check audit events. */
import { AuditLog } from '../../../src/access/api.ts';

export const NO_AUDIT_LOG = new AuditLog({ clock: { elapsedMs: () => 0 }, logger: { info() {} } });
