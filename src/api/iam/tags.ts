/** Tags of users and policies, as requests and answers of IAM have them. */
import type { Tag } from '../../catalog/api.ts';
import type { XmlMembers } from '../s3/xml.ts';
import type { Parameters } from './parameters.ts';

export function tagsIn(parameters: Parameters): readonly Tag[] {
  return parameters
    .list('Tags', ['Key', 'Value'])
    .map(({ Key, Value }) => ({ key: Key, value: Value }));
}

export function renderTags(tags: readonly Tag[]): XmlMembers {
  return { Tags: { member: tags.map(({ key, value }) => ({ Key: key, Value: value })) } };
}

/** Changes tags to those that they are with the ones of the request. */
export function tagsWithThese(parameters: Parameters): (tags: readonly Tag[]) => readonly Tag[] {
  const given = tagsIn(parameters);
  const isGiven = ({ key }: Tag) => given.some((tag) => tag.key === key);
  return (tags) => [...tags.filter((tag) => !isGiven(tag)), ...given];
}

/** Changes tags to those that the request leaves. */
export function tagsWithout(parameters: Parameters): (tags: readonly Tag[]) => readonly Tag[] {
  const removed = parameters.texts('TagKeys');
  return (tags) => tags.filter(({ key }) => !removed.includes(key));
}
