/** IAM's validation rules for policy documents, user names, policy names and paths. */
import { POLICY_CHARS_MAX } from '../base/limits/access.ts';
import type { Catalog } from '../catalog/api.ts';
import { IamError } from './iam-error.ts';
import { foreignRestriction } from './policy/foreign-account.ts';
import { MalformedPolicy } from './policy/malformed-policy.ts';
import { readPolicy } from './policy/policy.ts';

const USER_NAME = /^[\w+=,.@-]{1,64}$/;
const POLICY_NAME = /^[\w+=,.@-]{1,128}$/;
const PATH = /^\/(?:[\x21-\x7e]{1,510}\/)?$/;

/** Throws IamError MalformedPolicyDocument or LimitExceeded. */
export function checkPolicy(document: string, accountId: string): void {
  if (document.replace(/\s/g, '').length > POLICY_CHARS_MAX) {
    const text = `Cannot exceed quota for characters of a policy: ${POLICY_CHARS_MAX}`;
    throw new IamError('LimitExceeded', text);
  }
  try {
    const fault = foreignRestriction(readPolicy(document), accountId);
    if (fault !== undefined) throw new MalformedPolicy(fault);
  } catch (error) {
    if (!(error instanceof MalformedPolicy)) throw error;
    throw new IamError('MalformedPolicyDocument', error.message);
  }
}

/**
 * Finds the stored policies that checkPolicy() would refuse for naming another account. Earlier
 * releases accepted them, and a change of `--account-id` can make them so.
 */
export function foreignRestrictionsIn(catalog: Pick<Catalog, 'accounts'>) {
  return [...catalog.accounts()].flatMap(({ accountId, state }) => {
    const inline = [...state.users.values()].flatMap(({ name: user, policies }) =>
      policies.map(({ name, document }) => ({ user, policy: name, document })),
    );
    const managed = (state.settings.policies ?? []).map(({ name, versions, inUse }) => {
      return { policy: name, document: versions.find(({ id }) => id === inUse)!.document };
    });
    return [...inline, ...managed].flatMap(({ document, ...names }) => {
      const reason = foreignRestriction(readPolicy(document), accountId);
      return reason === undefined ? [] : { accountId, ...names, reason };
    });
  });
}

/** Throws IamError ValidationError. */
export function requireNames({
  user,
  policy,
  path,
}: {
  readonly user?: string;
  readonly policy?: string;
  readonly path?: string;
}): void {
  if (user !== undefined && !USER_NAME.test(user)) {
    throw invalid(`The user name ${JSON.stringify(user)} must have 1 to 64`);
  }
  if (policy !== undefined && !POLICY_NAME.test(policy)) {
    throw invalid(`The policy name ${JSON.stringify(policy)} must have 1 to 128`);
  }
  if (path !== undefined && !PATH.test(path)) {
    const text = `The path ${JSON.stringify(path)} must begin and end with a slash.`;
    throw new IamError('ValidationError', text);
  }
}

function invalid(text: string): IamError {
  return new IamError('ValidationError', `${text} letters, digits or +=,.@_-`);
}
