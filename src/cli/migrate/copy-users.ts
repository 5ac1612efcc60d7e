/** Copies the IAM users that may use Timestream, and says what it has left out. */
import { existsSync } from 'node:fs';
import type { IAMClient } from '@aws-sdk/client-iam';
import { OWN_COMMAND } from '../../host/process/own-command.ts';
import { iamClient } from '../client.ts';
import type { Remarks } from '../transfer/verdict.ts';
import type { Side, Sides } from './sides.ts';
import { type SourceUser, SourceUsers } from './source-users.ts';
import { TargetUsers, UserRefused } from './target-users.ts';
import type { Accounts } from './translate-policy.ts';

export interface UserOptions {
  readonly accounts: Accounts;
  readonly keysFile: string;
  readonly isDryRun: boolean;
  readonly remarks: Remarks;
}

export async function copyUsers({ source, target }: Sides, options: UserOptions): Promise<void> {
  const { accounts, keysFile, isDryRun } = options;
  const { notes, problems } = options.remarks;
  const from = new SourceUsers(iamOf(source), accounts);
  const to = new TargetUsers(iamOf(target), accounts.target, keysFile);
  /** The copies of earlier runs, until they are found to be like their originals. */
  const outdated = new Set(await to.copiesFrom(accounts.source));
  const [copied, groups, dropped] = [[] as string[], new Set<string>(), new Set<string>()];
  for await (const each of from.users()) {
    const name = each.user.UserName!;
    const policies = [...each.policies, ...(each.boundary ? [each.boundary] : [])];
    for (const policy of policies)
      for (const reason of policy.dropped)
        dropped.add(`An Allow of the policy ${policy.name} is not copied. ${reason}`);
    if (!mayUseTimestream(each)) continue;
    for (const group of each.groups) groups.add(group);
    try {
      const refused = policies.find(({ refusal }) => refusal !== undefined);
      if (refused)
        throw new UserRefused(
          `its policy ${refused.name} has a Deny that would not hold here. ${refused.refusal}`,
        );
      if (!isDryRun && !(await to.copy(each))) continue;
      copied.push(name);
      outdated.delete(name);
    } catch (error) {
      if (!(error instanceof UserRefused)) throw error;
      problems.push(`User ${name} cannot be copied: ${error.message}`);
    }
  }
  const names = copied.length > 0 ? `: ${copied.join(', ')}` : '';
  notes.push(`${copied.length} users ${isDryRun ? 'would be' : 'are'} copied${names}.`, ...dropped);
  if (existsSync(keysFile)) notes.push(`Their new access keys are in ${keysFile}`);
  noteList(
    notes,
    'These users were copied earlier, and now have other access here than in the source',
    [...outdated],
    `Check them with ${OWN_COMMAND} user list. One that you delete is copied again.`,
  );
  noteList(
    notes,
    'Groups are not copied',
    [...groups],
    'Their members have their policies instead, so attach those to new users too.',
  );
  noteList(
    notes,
    'Roles are not copied',
    await from.roles(),
    `For each application that has one, run ${OWN_COMMAND} user create NAME --policy FILE.`,
  );
}

function mayUseTimestream({ policies, boundary }: SourceUser): boolean {
  return boundary?.allowsTimestream !== false && policies.some((each) => each.allowsTimestream);
}

function noteList(notes: string[], what: string, names: readonly string[], advice: string): void {
  if (names.length > 0) notes.push(`${what}: ${names.join(', ')}. ${advice}`);
}

function iamOf(side: Side): IAMClient {
  const client = iamClient(side.server);
  side.watch(client);
  return client;
}
