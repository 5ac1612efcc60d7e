/**
 * Rules for tags: their characters, and their number per resource. Lengths are checked earlier, by
 * the shape of the request in `wire`.
 */
import { ServiceError, validation } from '../../base/errors.ts';
import { TAGS_PER_RESOURCE_MAX } from '../../base/limits/catalog.ts';
import type { Tag, Tags } from './entries.ts';

const ALLOWED = /^[\p{L}\p{N}\p{Z}\t+\-=._:/@]*$/u;
const RESERVED_PREFIX = 'aws:';

export interface TagChange {
  readonly set: readonly Tag[];
  readonly removed: readonly string[];
}

export function withTags(tags: Tags, change: TagChange): Tags {
  const result = new Map(tags);
  for (const { key, value } of change.set) result.set(key, value);
  for (const key of change.removed) result.delete(key);
  return result;
}

export function tagsOf(tags: readonly Tag[] = []): Tags {
  return new Map(tags.map(({ key, value }) => [key, value]));
}

/** The reason why the tags cannot be added to the existing ones, or undefined. */
export function checkTags(existing: Tags, added: readonly Tag[]): ServiceError | undefined {
  for (const { key, value } of added) {
    if (key.startsWith(RESERVED_PREFIX)) {
      return validation(`The tag key ${key} is not allowed: the prefix aws: is reserved.`);
    }
    const wrong = [key, value].find((text) => !ALLOWED.test(text));
    if (wrong !== undefined) {
      return validation(
        `The tag ${key} contains characters that are not allowed in ${JSON.stringify(wrong)}: ` +
          'use letters, digits, white space and + - = . _ : / @',
      );
    }
  }
  const count = withTags(existing, { set: added, removed: [] }).size;
  if (count > TAGS_PER_RESOURCE_MAX) {
    return new ServiceError(
      'ServiceQuotaExceededException',
      `A resource can have at most ${TAGS_PER_RESOURCE_MAX} tags; the request leads to ${count}.`,
    );
  }
  return undefined;
}
