/** IAM's validation rules for policy documents, user names, policy names and paths. */
import { POLICY_CHARS_MAX } from '../base/limits/access.ts';
import { IamError } from './iam-error.ts';
import { MalformedPolicy } from './policy/malformed-policy.ts';
import { readPolicy } from './policy/policy.ts';

const USER_NAME = /^[\w+=,.@-]{1,64}$/;
const POLICY_NAME = /^[\w+=,.@-]{1,128}$/;
const PATH = /^\/(?:[\x21-\x7e]{1,510}\/)?$/;

/** Throws IamError MalformedPolicyDocument or LimitExceeded. */
export function checkPolicy(document: string): void {
  if (document.replace(/\s/g, '').length > POLICY_CHARS_MAX) {
    const text = `Cannot exceed quota for characters of a policy: ${POLICY_CHARS_MAX}`;
    throw new IamError('LimitExceeded', text);
  }
  try {
    readPolicy(document);
  } catch (error) {
    if (!(error instanceof MalformedPolicy)) throw error;
    throw new IamError('MalformedPolicyDocument', error.message);
  }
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
