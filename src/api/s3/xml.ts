/**
 * The XML subset of S3 and STS: elements without attributes, apart from the namespace.
 *
 *     xmlOf('Tagging', { TagSet: '' }) → <?xml …?><Tagging xmlns="…"><TagSet></TagSet></Tagging>
 */
import { parseXML } from '@aws-sdk/xml-builder';
import { S3Error } from './s3-error.ts';

/** An array yields one element per item; undefined yields none. */
export interface XmlMembers {
  readonly [name: string]: XmlValue | readonly XmlValue[] | undefined;
}
type XmlValue = string | number | boolean | XmlMembers;

const S3_SPACE = 'http://s3.amazonaws.com/doc/2006-03-01/';

export function xmlOf(root: string, members: XmlValue, space: string = S3_SPACE): string {
  const attribute = space === '' ? '' : ` xmlns="${space}"`;
  return `<?xml version="1.0" encoding="UTF-8"?>\n<${root}${attribute}>${contentOf(members)}</${root}>`;
}

function contentOf(value: XmlValue): string {
  if (typeof value !== 'object') return escaped(String(value));
  let text = '';
  for (const [name, member] of Object.entries(value)) {
    if (member === undefined) continue;
    const all = (Array.isArray(member) ? member : [member]) as readonly XmlValue[];
    for (const each of all) text += `<${name}>${contentOf(each)}</${name}>`;
  }
  return text;
}

function escaped(text: string): string {
  // Parsers would change control characters if they were not escaped.
  // biome-ignore lint/suspicious/noControlCharactersInRegex: keys may have them
  return text.replace(/[&<>"\u0000-\u001f\u007f]/g, (sign) => `&#${sign.charCodeAt(0)};`);
}

/** The members of the root element. Throws S3Error MalformedXML. */
export function readXml(body: Uint8Array, root: string): Readonly<Record<string, unknown>> {
  let parsed: unknown;
  try {
    parsed = parseXML(new TextDecoder().decode(body));
  } catch {
    throw malformed();
  }
  const members = (parsed as Record<string, unknown>)[root];
  if (members === '') return {};
  if (typeof members !== 'object' || members === null) throw malformed();
  return members as Readonly<Record<string, unknown>>;
}

/** Returns repeated elements as an array. The parser only creates one for two or more. */
export function listOf(value: unknown): readonly Readonly<Record<string, unknown>>[] {
  const all: readonly unknown[] = Array.isArray(value) ? value : value === undefined ? [] : [value];
  if (!all.every((each) => typeof each === 'object' && each !== null)) throw malformed();
  return all as readonly Readonly<Record<string, unknown>>[];
}

function malformed(): S3Error {
  return new S3Error(
    'MalformedXML',
    'The XML you provided was not well-formed or did not validate against our published schema',
  );
}
