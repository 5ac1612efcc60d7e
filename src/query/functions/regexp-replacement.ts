/** Parses the replacement argument of regexp_replace, which has Java's syntax. */
import type { JavaRegexp } from '../../base/text/java-regexp.ts';

type Groups = Pick<JavaRegexp, 'groupCount' | 'groupNames'>;

/** A replacement in pieces, each of which is text or the number of a group. */
type Replacement = readonly (string | number)[];

export function readReplacement(text: string, regexp: Groups): Replacement {
  const pieces: (string | number)[] = [];
  for (let at = 0; at < text.length;) {
    const rest = text.slice(at);
    const token = /^(?:\\([\s\S])|\$\{([A-Za-z][A-Za-z0-9]*)\}|\$(\d+)|[^\\$]+)/.exec(rest);
    if (!token) throw new Error(`Illegal replacement sequence: ${rest}`);
    at += token[0].length;
    if (token[1] !== undefined) pieces.push(token[1]);
    else if (token[2] !== undefined) pieces.push(namedGroup(token[2], regexp));
    else if (token[3] !== undefined) {
      const { group, rest: digits } = numberedGroup(token[3], regexp);
      pieces.push(group, digits);
    } else pieces.push(token[0]);
  }
  return pieces;
}

function namedGroup(name: string, regexp: Groups): number {
  const group = regexp.groupNames.get(name);
  if (group === undefined)
    throw new Error(`Illegal replacement sequence: unknown group { ${name} }`);
  return group;
}

/** Reads the number of a group: at least one digit, and as many more as still name a group. */
function numberedGroup(digits: string, regexp: Groups) {
  let length = 1;
  while (length < digits.length && Number(digits.slice(0, length + 1)) <= regexp.groupCount)
    length++;
  const group = Number(digits.slice(0, length));
  if (group > regexp.groupCount) {
    throw new Error(`Illegal replacement sequence: unknown group ${group}`);
  }
  return { group, rest: digits.slice(length) };
}
