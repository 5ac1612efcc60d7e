/**
 * Removes a member that will not return from the lists of all others. Until then they report it as
 * silent, count its zone as out, and wait for it before they finish an upgrade.
 */
import { ServiceError, validation } from '../base/errors.ts';
import { OWNER_RESPONSE_MS_MAX } from '../base/limits/cluster.ts';
import { type Bus, BusError } from '../substrate/bus/api.ts';
import { heardOnlyByOthers } from './health-reports.ts';
import type { Members } from './members.ts';

const ROLE = 'memory.forget';

/** Answers forgetMember() until the returned function is called. */
export function serveForgetting(bus: Bus, members: Members): () => void {
  return bus.serve(ROLE, members.name, async (name) =>
    Uint8Array.of(Number(members.forget(`${Buffer.from(name)}`))),
  );
}

/** Resolves with whether any member knew the name. Throws ServiceError if that member is running. */
export async function forgetMember(name: string, bus: Bus, members: Members): Promise<boolean> {
  const { self, others } = members;
  if (members.find(name) !== undefined || heardOnlyByOthers(self, others).includes(name))
    throw validation(`The member ${name} is running. Stop it first.`);
  const request = { role: ROLE, payload: Buffer.from(name), timeoutMs: OWNER_RESPONSE_MS_MAX };
  const answers = others.map(({ name: member }) =>
    bus.request({ ...request, member }).catch((error: unknown) => {
      if (!(error instanceof BusError)) throw error;
      const text = `The member ${member} does not answer, or runs a release before 0.7.0.`;
      throw new ServiceError('ServiceUnavailableException', text);
    }),
  );
  const wasKnown = (await Promise.all(answers)).some(([answer]) => answer === 1);
  return members.forget(name) || wasKnown;
}
