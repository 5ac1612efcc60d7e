/** The IAM operations on managed policies, both AWS managed and customer managed. */
import { type FoundPolicy, IamError, type SharedPolicies } from '../../access/api.ts';
import type { PolicyVersion } from '../../catalog/api.ts';
import type { XmlMembers } from '../s3/xml.ts';
import { isoSeconds, pageOf } from './page.ts';
import type { QueryCall, QueryOperation } from './query-api-endpoint.ts';
import { renderTags, tagContextOf, tagsIn, tagsWithout, tagsWithThese } from './tags.ts';

/** The context of an operation on one policy. */
interface PolicyCall extends QueryCall {
  readonly policies: SharedPolicies;
  readonly accountId: string;
  readonly arn: string;
}

type PolicyOperation = (
  call: PolicyCall,
) => XmlMembers | undefined | Promise<XmlMembers | undefined>;

export function policyOperations(
  policies: () => SharedPolicies,
): Readonly<Record<string, QueryOperation>> {
  const about = Object.entries(ABOUT_POLICY).map(([action, run]): [string, QueryOperation] => [
    action,
    (call) => {
      const { caller, parameters } = call;
      const arn = parameters.required('PolicyArn');
      caller.require(`iam:${action}`, arn.split(':').slice(5).join(':'), tagContextOf(call));
      return run({ ...call, policies: policies(), accountId: caller.accountId, arn });
    },
  ]);
  return {
    ...Object.fromEntries(about),
    ListPolicies: (call) => listPolicies(call, policies()),
    CreatePolicy: async (call) => await createPolicy(call, policies()),
  };
}

const ABOUT_POLICY: Readonly<Record<string, PolicyOperation>> = {
  GetPolicy({ policies, accountId, arn }) {
    return { Policy: rendered(policies.find(accountId, arn), policies, accountId, true) };
  },
  async DeletePolicy({ policies, accountId, arn }) {
    await policies.delete(accountId, arn);
    return undefined;
  },
  GetPolicyVersion({ policies, accountId, arn, parameters }) {
    const policy = policies.find(accountId, arn);
    const requested = parameters.required('VersionId');
    const version = policy.versions.find(({ id }) => id === requested);
    if (version !== undefined) {
      // IAM returns policy documents URL-encoded.
      const Document = encodeURIComponent(version.document);
      return { PolicyVersion: { Document, ...renderedVersion(version, policy.inUse) } };
    }
    throw new IamError('NoSuchEntity', `Policy ${arn} version ${requested} does not exist.`);
  },
  ListPolicyVersions({ policies, accountId, arn, parameters }) {
    const { versions, inUse } = policies.find(accountId, arn);
    const { items, ...rest } = pageOf(versions, ({ id }) => id, parameters);
    return { Versions: { member: items.map((each) => renderedVersion(each, inUse)) }, ...rest };
  },
  async CreatePolicyVersion({ policies, accountId, arn, parameters }) {
    const document = parameters.required('PolicyDocument');
    const isInUse = parameters.text('SetAsDefault') === 'true';
    const version = await policies.addVersion(accountId, arn, { document, isInUse });
    return { PolicyVersion: renderedVersion(version, isInUse ? version.id : '') };
  },
  async SetDefaultPolicyVersion({ policies, accountId, arn, parameters }) {
    await policies.useVersion(accountId, arn, parameters.required('VersionId'));
    return undefined;
  },
  async DeletePolicyVersion({ policies, accountId, arn, parameters }) {
    await policies.deleteVersion(accountId, arn, parameters.required('VersionId'));
    return undefined;
  },
  ListEntitiesForPolicy({ policies, accountId, arn, parameters }) {
    policies.find(accountId, arn);
    const { attached, bounded } = policies.usersOf(accountId, arn);
    const isBoundary = parameters.text('PolicyUsageFilter') === 'PermissionsBoundary';
    const path = parameters.text('PathPrefix') ?? '/';
    const isAsked = (parameters.text('EntityFilter') ?? 'User') === 'User';
    const users = isBoundary ? bounded : attached;
    const found = users.filter((user) => isAsked && user.path.startsWith(path));
    const { items, ...rest } = pageOf(found, ({ name }) => name, parameters);
    const member = items.map(({ name, id }) => ({ UserName: name, UserId: id }));
    return { PolicyGroups: {}, PolicyUsers: { member }, PolicyRoles: {}, ...rest };
  },
  ListPolicyTags({ policies, accountId, arn, parameters }) {
    const { tags } = policies.find(accountId, arn);
    const { items, ...rest } = pageOf(tags, ({ key }) => key, parameters);
    return { ...renderTags(items), ...rest };
  },
  async TagPolicy({ policies, accountId, arn, parameters }) {
    await policies.tag(accountId, arn, tagsWithThese(parameters));
    return undefined;
  },
  async UntagPolicy({ policies, accountId, arn, parameters }) {
    await policies.tag(accountId, arn, tagsWithout(parameters));
    return undefined;
  },
};

async function createPolicy(
  { caller, parameters }: QueryCall,
  policies: SharedPolicies,
): Promise<XmlMembers> {
  const name = parameters.required('PolicyName');
  const path = parameters.text('Path') ?? '/';
  const tags = tagsIn(parameters);
  caller.require('iam:CreatePolicy', `policy${path}${name}`, { tags });
  const document = parameters.required('PolicyDocument');
  const description = parameters.text('Description') ?? '';
  const { accountId } = caller;
  const created = await policies.create(accountId, { name, path, description, document, tags });
  return { Policy: rendered(created, policies, accountId, true) };
}

function listPolicies({ caller, parameters }: QueryCall, policies: SharedPolicies): XmlMembers {
  caller.require('iam:ListPolicies', '*');
  const { accountId } = caller;
  const scope = parameters.text('Scope') ?? 'All';
  const path = parameters.text('PathPrefix') ?? '/';
  const onlyAttached = parameters.text('OnlyAttached') === 'true';
  const found = policies.all(accountId).filter((policy) => {
    const isOfScope = scope === 'All' || (scope === 'AWS') === policy.arn.startsWith(OF_AWS);
    const isUsed = policies.usersOf(accountId, policy.arn).attached.length > 0;
    return isOfScope && policy.path.startsWith(path) && (isUsed || !onlyAttached);
  });
  const { items, ...rest } = pageOf(found, ({ arn }) => arn, parameters);
  const member = items.map((policy) => rendered(policy, policies, accountId, false));
  return { Policies: { member }, ...rest };
}

const OF_AWS = 'arn:aws:iam::aws:';

/** A list has neither descriptions nor tags in AWS either. */
function rendered(
  policy: FoundPolicy,
  policies: SharedPolicies,
  accountId: string,
  isWhole: boolean,
): XmlMembers {
  const { name, arn, id, path, description, tags, createdMs, inUse, versions } = policy;
  const { attached, bounded } = policies.usersOf(accountId, arn);
  return {
    PolicyName: name,
    PolicyId: id,
    Arn: arn,
    Path: path,
    DefaultVersionId: inUse,
    AttachmentCount: attached.length,
    PermissionsBoundaryUsageCount: bounded.length,
    IsAttachable: true,
    CreateDate: isoSeconds(createdMs),
    UpdateDate: isoSeconds(versions.at(-1)?.createdMs ?? createdMs),
    ...(isWhole && description !== '' && { Description: description }),
    ...(isWhole && tags.length > 0 && renderTags(tags)),
  };
}

function renderedVersion({ id, createdMs }: PolicyVersion, inUse: string): XmlMembers {
  return { VersionId: id, IsDefaultVersion: id === inUse, CreateDate: isoSeconds(createdMs) };
}
