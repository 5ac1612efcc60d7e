/**
 * The parameters that each IAM operation supports. Any other is rejected by name
 * (query-api-endpoint.ts), because one that restricts a user must not be silently ignored. List
 * members are written without their indexes.
 */

const USER = ['UserName'];
const PAGE = ['Marker', 'MaxItems'];
const TAGS = ['Tags.Key', 'Tags.Value'];
const POLICY = ['PolicyArn'];

export const IAM_PARAMETERS: Readonly<Record<string, readonly string[]>> = {
  CreateUser: [...USER, 'Path', 'PermissionsBoundary', ...TAGS],
  GetUser: USER,
  DeleteUser: USER,
  ListUsers: [...PAGE, 'PathPrefix'],
  TagUser: [...USER, ...TAGS],
  UntagUser: [...USER, 'TagKeys'],
  ListUserTags: [...USER, ...PAGE],
  PutUserPermissionsBoundary: [...USER, 'PermissionsBoundary'],
  DeleteUserPermissionsBoundary: USER,
  CreateAccessKey: USER,
  ListAccessKeys: [...USER, ...PAGE],
  UpdateAccessKey: [...USER, 'AccessKeyId', 'Status'],
  DeleteAccessKey: [...USER, 'AccessKeyId'],
  PutUserPolicy: [...USER, 'PolicyName', 'PolicyDocument'],
  GetUserPolicy: [...USER, 'PolicyName'],
  ListUserPolicies: [...USER, ...PAGE],
  DeleteUserPolicy: [...USER, 'PolicyName'],
  AttachUserPolicy: [...USER, ...POLICY],
  DetachUserPolicy: [...USER, ...POLICY],
  ListAttachedUserPolicies: [...USER, ...PAGE, 'PathPrefix'],
  ListGroupsForUser: [...USER, ...PAGE],
  ListMFADevices: [...USER, ...PAGE],
  ListSSHPublicKeys: [...USER, ...PAGE],
  ListSigningCertificates: [...USER, ...PAGE],
  ListServiceSpecificCredentials: [...USER, ...PAGE, 'ServiceName', 'AllUsers'],
  GetLoginProfile: USER,
  DeleteLoginProfile: USER,
  ListVirtualMFADevices: [...PAGE, 'AssignmentStatus'],
  ListGroups: [...PAGE, 'PathPrefix'],
  ListRoles: [...PAGE, 'PathPrefix'],
  ListAccountAliases: PAGE,
  CreatePolicy: ['PolicyName', 'Path', 'PolicyDocument', 'Description', ...TAGS],
  GetPolicy: POLICY,
  DeletePolicy: POLICY,
  ListPolicies: [...PAGE, 'Scope', 'OnlyAttached', 'PathPrefix'],
  GetPolicyVersion: [...POLICY, 'VersionId'],
  ListPolicyVersions: [...POLICY, ...PAGE],
  CreatePolicyVersion: [...POLICY, 'PolicyDocument', 'SetAsDefault'],
  SetDefaultPolicyVersion: [...POLICY, 'VersionId'],
  DeletePolicyVersion: [...POLICY, 'VersionId'],
  ListEntitiesForPolicy: [...POLICY, ...PAGE, 'EntityFilter', 'PathPrefix', 'PolicyUsageFilter'],
  ListPolicyTags: [...POLICY, ...PAGE],
  TagPolicy: [...POLICY, ...TAGS],
  UntagPolicy: [...POLICY, 'TagKeys'],
};
