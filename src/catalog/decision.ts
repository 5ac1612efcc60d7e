/** The result type of the functions in decide-*.ts. */
import type { AccountOperation, Operation } from './operations.ts';

/** The operation to append, an error that rejects the request, or undefined for a no-op. */
export type Decision<Decided extends Operation | AccountOperation = AccountOperation> =
  Decided | Error | undefined;
