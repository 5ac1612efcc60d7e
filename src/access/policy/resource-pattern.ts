/**
 * The resources of a statement, as patterns of ARNs:
 *
 *     arn : partition : service : region : account : resource
 *
 * Each part is compared with the same part of the request, so that no `*` reaches into the next
 * one. Partition and region are not compared at all: a server has one catalog for all regions, and
 * a client chooses the region that it signs for. If that counted, every Deny could be evaded.
 */

import type { AccessRequest, FactKey } from './facts.ts';
import { MalformedPolicy } from './malformed-policy.ts';
import { TextPattern } from './text-pattern.ts';

const PARTS = 6;
/** The services whose resources a server has. */
export const SERVICES = ['timestream', 'iam', 's3'];
const noFacts = () => undefined;

export class ResourcePattern {
  /** Undefined for `*`, which matches every resource, and actions that have none. */
  readonly #parts:
    | { readonly service: TextPattern; readonly account: TextPattern; readonly end: TextPattern }
    | undefined;
  readonly #account: string;
  readonly keys: readonly FactKey[];

  /** Throws MalformedPolicy. */
  constructor(text: string, variables: boolean) {
    const rules = { wildcards: true, variables };
    const given = text.split(':');
    const isShort = given.length < PARTS && given.at(-1) === '*';
    while (isShort && given.length < PARTS) given.push('*');
    const [arn, , service = '', , account = '', ...end] = given;
    const isAll = new TextPattern(text, rules).isAny;
    if (!isAll && (arn !== 'arn' || end.length === 0)) {
      throw new MalformedPolicy(
        `The resource ${JSON.stringify(text)} is not valid: write * or a whole ARN, such as ` +
          'arn:aws:timestream:*:*:database/NAME/table/NAME.',
      );
    }
    this.#account = account;
    this.#parts = isAll
      ? undefined
      : {
          service: new TextPattern(service, rules),
          account: new TextPattern(account, rules),
          end: new TextPattern(end.join(':'), rules),
        };
    const { service: a, account: b, end: c } = this.#parts ?? {};
    this.keys = [a, b, c].flatMap((part) => part?.keys ?? []);
  }

  /** Whether it may name a resource of a service that a server has. */
  get isServed(): boolean {
    return SERVICES.some((name) => this.#parts?.service.matches(name, noFacts) ?? true);
  }

  /** Returns its account if that rules out all resources of the given one. */
  otherAccount(accountId: string): string | undefined {
    const isOther = /\d/.test(this.#account) && !this.#parts?.account.matches(accountId, noFacts);
    return isOther && this.#parts?.account.keys.length === 0 ? this.#account : undefined;
  }

  matches(
    { accountId, action, facts }: Omit<AccessRequest, 'resource' | 'state'>,
    resource: string,
  ) {
    const parts = this.#parts;
    if (parts === undefined) return true;
    if (resource === '*') return false;
    const service = action.slice(0, action.indexOf(':'));
    // ARNs of buckets and files have no account.
    const account = service === 's3' ? '' : accountId;
    return (
      parts.service.matches(service, facts) &&
      parts.account.matches(account, facts) &&
      parts.end.matches(resource, facts)
    );
  }
}
