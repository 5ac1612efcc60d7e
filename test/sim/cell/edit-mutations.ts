/** Lets an injected bug see or alter the mutations of a member. */
import type { Mutation } from '../../../src/mutations/api.ts';
import type { Member } from '../../../src/server/member.ts';

/** `onEnd` gets the original mutation when its transaction has ended. */
export function editMutations(
  { changes: { transactions } }: Member,
  edit: (mutation: Mutation) => Mutation,
  onEnd: (mutation: Mutation) => void = () => {},
): void {
  const run = transactions.run.bind(transactions);
  transactions.run = (request, work) => {
    let own: Mutation | undefined;
    const running = run(request, (transaction) => {
      const changeRows = transaction.changeRows.bind(transaction);
      transaction.changeRows = (mutation, ...others) => {
        own = mutation;
        changeRows(edit(mutation), ...others);
      };
      return work(transaction);
    });
    return running.finally(() => own && onEnd(own));
  };
}
