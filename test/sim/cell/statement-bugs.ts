/** Injected bugs that each let one feature meet a statement or a request that has not ended. */
import { editMutations } from './edit-mutations.ts';
import type { InjectedBug } from './injected-bugs.ts';

export const STATEMENT_BUGS = {
  'uncommitted-rows-visible': {
    description: 'snapshots have the hot rows of statements that have not committed',
    afterStart({ member }) {
      const { memory } = member.stores.rows;
      const snapshot = memory.snapshot.bind(memory);
      memory.snapshot = (generation, request, rows) => snapshot(generation, request, rows);
    },
  },
  'delete-undone': {
    description: 'a mutation does not wait for the upsert that has replaced its rows',
    afterStart({ member }) {
      editMutations(member, (mutation) => ({
        ...mutation,
        steps: mutation.steps.filter((step) => step.kind !== 'check' || step.among !== 'locked'),
      }));
    },
  },
  'retry-appended-again': {
    description: 'a request without an id is not recognized when it is sent again',
    afterStart({ member }) {
      const { ingest } = member.writing;
      const write = ingest.write.bind(ingest);
      ingest.write = (batch, accountId) => {
        if (batch.settings.load === '') batch.settings.origin = '';
        return write(batch, accountId);
      };
    },
  },
} as const satisfies Record<string, InjectedBug>;
