/**
 * The IAM operations on users, their access keys and their policies. Each is authorized against the
 * caller's policies before anything is looked up.
 *
 * Without a UserName, an operation applies to the calling user.
 */
import { IamError, type SharedPolicies, type Users, userArn } from '../../access/api.ts';
import { ServiceError } from '../../base/errors.ts';
import type { UserEntry, UserKey } from '../../catalog/api.ts';
import type { XmlMembers } from '../s3/xml.ts';
import { IAM_PARAMETERS } from './known-parameters.ts';
import { isoSeconds, pageOf } from './page.ts';
import { policyOperations } from './policies.ts';
import type { QueryApi, QueryCall, QueryOperation } from './query-api-endpoint.ts';
import { renderTags, tagContextOf, tagsIn, tagsWithout, tagsWithThese } from './tags.ts';

/** The context of an operation on one user. */
interface UserCall extends QueryCall {
  readonly users: Users;
  readonly accountId: string;
  readonly name: string;
}

type UserOperation = (call: UserCall) => XmlMembers | undefined | Promise<XmlMembers | undefined>;

/** Manages users and policies; undefined until the server is ready. */
interface Changing {
  readonly users: Users | undefined;
  readonly policies: SharedPolicies | undefined;
}

export function iamApi(changing: Changing): QueryApi {
  const opened = (): Users => whenOpen(changing.users);
  const about = Object.entries(ABOUT_USER).map(([action, run]): [string, QueryOperation] => [
    action,
    (call) => {
      const { accountId } = call.caller;
      const name = nameIn(call, opened());
      call.caller.require(
        `iam:${action}`,
        resourceOf(opened(), accountId, name),
        tagContextOf(call),
      );
      return run({ ...call, users: opened(), accountId, name });
    },
  ]);
  return {
    service: 'iam',
    space: 'https://iam.amazonaws.com/doc/2010-05-08/',
    operations: {
      ...Object.fromEntries(about),
      ListUsers: (call) => listUsers(call, opened()),
      ...policyOperations(() => whenOpen(changing.policies)),
      ...Object.fromEntries(Object.entries(NONE_OF_ACCOUNT).map(emptyList)),
    },
    parameters: IAM_PARAMETERS,
  };
}

function whenOpen<Part>(part: Part | undefined): Part {
  if (part !== undefined) return part;
  throw new ServiceError('ServiceUnavailableException', 'The server is starting.');
}

/**
 * AWS resources that accounts and users never have here. Terraform and other tools list them before
 * they delete a user.
 */
const NONE_OF_ACCOUNT = {
  ListVirtualMFADevices: 'VirtualMFADevices',
  ListGroups: 'Groups',
  ListRoles: 'Roles',
  ListAccountAliases: 'AccountAliases',
};
const NONE_OF_USER = {
  ListGroupsForUser: 'Groups',
  ListMFADevices: 'MFADevices',
  ListSSHPublicKeys: 'SSHPublicKeys',
  ListSigningCertificates: 'Certificates',
  ListServiceSpecificCredentials: 'ServiceSpecificCredentials',
};

function emptyList([action, member]: readonly [string, string]): [string, QueryOperation] {
  const run: QueryOperation = ({ caller }) => {
    caller.require(`iam:${action}`, '*');
    return { [member]: {}, IsTruncated: false };
  };
  return [action, run];
}

const ABOUT_USER: Readonly<Record<string, UserOperation>> = {
  async CreateUser({ users, accountId, name, parameters }) {
    const path = parameters.text('Path') ?? '/';
    const boundary = parameters.text('PermissionsBoundary');
    const tags = tagsIn(parameters);
    const user = await users.create(accountId, { name, path, tags, boundary });
    return { User: renderUser(accountId, user) };
  },
  GetUser({ users, accountId, name }) {
    return { User: renderUser(accountId, users.user(accountId, name)) };
  },
  async DeleteUser({ users, accountId, name }) {
    await users.delete(accountId, name);
    return undefined;
  },
  async CreateAccessKey({ users, accountId, name }) {
    const { accessKeyId, secretAccessKey, createdMs } = await users.createKey(accountId, name);
    const described = { UserName: name, AccessKeyId: accessKeyId, Status: 'Active' };
    const CreateDate = isoSeconds(createdMs);
    return { AccessKey: { ...described, SecretAccessKey: secretAccessKey, CreateDate } };
  },
  ListAccessKeys({ users, accountId, name, parameters }) {
    const { keys } = users.user(accountId, name);
    const { items, ...rest } = pageOf(keys, ({ id }) => id, parameters);
    const member = items.map((key) => ({
      UserName: name,
      AccessKeyId: key.id,
      Status: statusOf(key, users),
      CreateDate: isoSeconds(key.createdMs),
    }));
    return { AccessKeyMetadata: { member }, ...rest };
  },
  async UpdateAccessKey({ users, accountId, name, parameters }) {
    const status = parameters.required('Status');
    if (status !== 'Active' && status !== 'Inactive') {
      throw new IamError('ValidationError', `A Status is Active or Inactive, not ${status}.`);
    }
    const id = parameters.required('AccessKeyId');
    await users.switchKey(accountId, { name, id, isActive: status === 'Active' });
    return undefined;
  },
  async DeleteAccessKey({ users, accountId, name, parameters }) {
    await users.deleteKey(accountId, { name, id: parameters.required('AccessKeyId') });
    return undefined;
  },
  async PutUserPolicy({ users, accountId, name, parameters }) {
    const document = parameters.required('PolicyDocument');
    const policy = { name: parameters.required('PolicyName'), document };
    await users.putPolicy(accountId, name, policy);
    return undefined;
  },
  GetUserPolicy({ users, accountId, name, parameters }) {
    const requested = parameters.required('PolicyName');
    const { policies } = users.user(accountId, name);
    const found = policies.find((policy) => policy.name === requested);
    if (found === undefined) {
      const text = `The user policy with name ${requested} cannot be found.`;
      throw new IamError('NoSuchEntity', text);
    }
    // IAM returns policy documents URL-encoded.
    const PolicyDocument = encodeURIComponent(found.document);
    return { UserName: name, PolicyName: requested, PolicyDocument };
  },
  ListUserPolicies({ users, accountId, name, parameters }) {
    const names = users.user(accountId, name).policies.map((policy) => policy.name);
    const { items, ...rest } = pageOf(names, (each) => each, parameters);
    return { PolicyNames: { member: items }, ...rest };
  },
  async DeleteUserPolicy({ users, accountId, name, parameters }) {
    await users.deletePolicy(accountId, name, parameters.required('PolicyName'));
    return undefined;
  },
  async AttachUserPolicy({ users, accountId, name, parameters }) {
    await users.attach(accountId, name, parameters.required('PolicyArn'));
    return undefined;
  },
  async DetachUserPolicy({ users, accountId, name, parameters }) {
    await users.detach(accountId, name, parameters.required('PolicyArn'));
    return undefined;
  },
  ListAttachedUserPolicies({ users, accountId, name, parameters }) {
    const path = parameters.text('PathPrefix') ?? '/';
    const { attached } = users.user(accountId, name);
    const found = attached.filter((arn) => arn.includes(`:policy${path}`));
    const { items, ...rest } = pageOf(found, (arn) => arn, parameters);
    const member = items.map((arn) => ({ PolicyName: arn.split('/').at(-1), PolicyArn: arn }));
    return { AttachedPolicies: { member }, ...rest };
  },
  async PutUserPermissionsBoundary({ users, accountId, name, parameters }) {
    await users.bound(accountId, name, parameters.required('PermissionsBoundary'));
    return undefined;
  },
  async DeleteUserPermissionsBoundary({ users, accountId, name }) {
    await users.bound(accountId, name, undefined);
    return undefined;
  },
  ListUserTags({ users, accountId, name, parameters }) {
    const { items, ...rest } = pageOf(
      users.user(accountId, name).tags,
      ({ key }) => key,
      parameters,
    );
    return { ...renderTags(items), ...rest };
  },
  async TagUser({ users, accountId, name, parameters }) {
    await users.tag(accountId, name, tagsWithThese(parameters));
    return undefined;
  },
  async UntagUser({ users, accountId, name, parameters }) {
    await users.tag(accountId, name, tagsWithout(parameters));
    return undefined;
  },
  GetLoginProfile: noLoginProfile,
  DeleteLoginProfile: noLoginProfile,
  ...Object.fromEntries(
    Object.entries(NONE_OF_USER).map(([action, member]): [string, UserOperation] => [
      action,
      ({ users, accountId, name }) => {
        users.user(accountId, name);
        return { [member]: {}, IsTruncated: false };
      },
    ]),
  ),
};

/** Users have no passwords. */
function noLoginProfile({ users, accountId, name }: UserCall): never {
  users.user(accountId, name);
  throw new IamError('NoSuchEntity', `Login Profile for User ${name} cannot be found.`);
}

function listUsers({ caller, parameters }: QueryCall, users: Users): XmlMembers {
  caller.require('iam:ListUsers', '*');
  const { accountId } = caller;
  const prefix = parameters.text('PathPrefix') ?? '/';
  const found = users.list(accountId).filter(({ path }) => path.startsWith(prefix));
  const { items, ...rest } = pageOf(found, ({ name }) => name, parameters);
  // A list has no tags in AWS either.
  const member = items.map((user) => renderUser(accountId, { ...user, tags: [] }));
  return { Users: { member }, ...rest };
}

/** The name of the user that the call applies to. */
function nameIn({ caller, parameters }: QueryCall, users: Users): string {
  const given = parameters.text('UserName');
  if (given !== undefined && given !== '') return given;
  const own = users.list(caller.accountId).find(({ id }) => id === caller.userId);
  if (own !== undefined) return own.name;
  const text = 'Must specify userName when calling with non-User credentials';
  throw new IamError('ValidationError', text);
}

function resourceOf(users: Users, accountId: string, name: string): string {
  const user = users.list(accountId).find((each) => each.name === name);
  return `user${user?.path ?? '/'}${name}`;
}

/** A key whose secret can no longer be decrypted is shown as expired. */
function statusOf(key: UserKey, users: Users): string {
  if (!users.isUsable(key)) return 'Expired';
  return key.isActive ? 'Active' : 'Inactive';
}

function renderUser(accountId: string, user: UserEntry): XmlMembers {
  const { id, name, path, createdMs, tags, boundary } = user;
  const PermissionsBoundary = boundary && {
    PermissionsBoundaryType: 'Policy',
    PermissionsBoundaryArn: boundary,
  };
  return {
    Path: path,
    UserName: name,
    UserId: id,
    Arn: userArn(accountId, user),
    CreateDate: isoSeconds(createdMs),
    ...(PermissionsBoundary && { PermissionsBoundary }),
    ...(tags.length > 0 && renderTags(tags)),
  };
}
