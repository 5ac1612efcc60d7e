/**
 * The parameters of a request in the query protocol, from its form or its URL. Lists are numbered:
 *
 *     Tags.member.1.Key=team&Tags.member.1.Value=red&Tags.member.2.Key=…
 */
import { IamError } from '../../access/api.ts';
import { parseForm } from '../../host/network/form.ts';

export class Parameters {
  readonly #inBody: URLSearchParams;
  readonly #inUrl: URLSearchParams;

  constructor(url: string, body: Uint8Array) {
    this.#inBody = parseForm(body);
    this.#inUrl = new URLSearchParams(url.split('?')[1]);
  }

  text(name: string): string | undefined {
    return this.#inBody.get(name) ?? this.#inUrl.get(name) ?? undefined;
  }

  /** Throws IamError ValidationError if there is no such parameter. */
  required(name: string): string {
    const value = this.text(name);
    if (value !== undefined && value !== '') return value;
    const path = name.charAt(0).toLowerCase() + name.slice(1);
    throw new IamError(
      'ValidationError',
      `1 validation error detected: Value at '${path}' failed to satisfy constraint: ` +
        'Member must not be null',
    );
  }

  /** The names of all parameters, without the numbers of members of lists. */
  names(): readonly string[] {
    const names = [...this.#inBody.keys(), ...this.#inUrl.keys()];
    return names.map((name) => name.replace(/\.member\.\d+/g, ''));
  }

  /** Returns the members of a list of strings. */
  texts(name: string): readonly string[] {
    const found: string[] = [];
    for (let at = 1; ; at++) {
      const text = this.text(`${name}.member.${at}`);
      if (text === undefined) return found;
      found.push(text);
    }
  }

  /** Returns the members of a list of structures with these string fields. */
  list<Name extends string>(
    name: string,
    members: readonly Name[],
  ): readonly Readonly<Record<Name, string>>[] {
    const found: Record<Name, string>[] = [];
    for (let at = 1; ; at++) {
      const given = members.map((member) => this.text(`${name}.member.${at}.${member}`));
      if (given.every((value) => value === undefined)) return found;
      const pairs = members.map((member, index) => [member, given[index] ?? '']);
      found.push(Object.fromEntries(pairs));
    }
  }
}
