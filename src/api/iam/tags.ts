/** Tags of users and policies in IAM requests and responses. */
import type { Tag } from '../../catalog/api.ts';
import type { XmlMembers } from '../s3/xml.ts';
import type { Parameters } from './parameters.ts';
import type { QueryCall } from './query-api-endpoint.ts';

export function tagsIn(parameters: Parameters): readonly Tag[] {
  return parameters
    .list('Tags', ['Key', 'Value'])
    .map(({ Key, Value }) => ({ key: Key, value: Value }));
}

export function renderTags(tags: readonly Tag[]): XmlMembers {
  return { Tags: { member: tags.map(({ key, value }) => ({ Key: key, Value: value })) } };
}

/** Returns an update that merges in the request's tags. */
export function tagsWithThese(parameters: Parameters): (tags: readonly Tag[]) => readonly Tag[] {
  const given = tagsIn(parameters);
  const isGiven = ({ key }: Tag) => given.some((tag) => tag.key === key);
  return (tags) => [...tags.filter((tag) => !isGiven(tag)), ...given];
}

/** Returns an update that removes the request's tag keys. */
export function tagsWithout(parameters: Parameters): (tags: readonly Tag[]) => readonly Tag[] {
  const removed = parameters.texts('TagKeys');
  return (tags) => tags.filter(({ key }) => !removed.includes(key));
}

/** The tags that a request adds or removes, for the conditions of policies. */
export function tagContextOf({ parameters }: Pick<QueryCall, 'parameters'>) {
  const tags = tagsIn(parameters);
  return { tags, tagKeys: [...tags.map(({ key }) => key), ...parameters.texts('TagKeys')] };
}
