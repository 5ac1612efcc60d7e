/** Replaces the body of an SDK request with pre-serialised JSON. */
import type { WriteRecordsCommand } from '@aws-sdk/client-timestream-write';

/** Commands differ in the types of what they send and get, which do not matter here. */
export interface AnyCommand {
  readonly middlewareStack: { readonly add: (...added: never[]) => void };
}

export function replaceBody(command: AnyCommand, body: Uint8Array): void {
  const { middlewareStack } = command as Pick<WriteRecordsCommand, 'middlewareStack'>;
  middlewareStack.add(
    (next) => (args) => {
      (args.request as { body: Uint8Array }).body = body;
      return next(args);
    },
    { step: 'build', priority: 'high', name: 'writtenBody' },
  );
}
