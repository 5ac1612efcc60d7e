/**
 * The conditions of a policy statement, all of which must hold:
 *
 *     "Condition": { "StringEquals": { "aws:ResourceTag/team": ["red", "blue"] } }
 *                     operator          key                     values, of which one must match
 *
 * A negated operator holds if no value matches, or if the request lacks the key. The `IfExists`
 * suffix makes other operators hold for a missing key too. For a multi-valued key, `ForAllValues:`
 * requires every value to match, and `ForAnyValue:` at least one.
 */
import { LRUCache } from 'lru-cache';
import { ADDRESSES_REMEMBERED_MAX } from '../../base/limits/access.ts';
import { addressRanges } from '../../host/network/address-ranges.ts';
import { type FactKey, type Facts, factOf } from './facts.ts';
import { MalformedPolicy } from './malformed-policy.ts';
import { TextPattern } from './text-pattern.ts';

export interface Condition {
  /** The keys of the facts that the condition depends on. */
  readonly keys: readonly FactKey[];
  /** Present if the value of the first key has to match one of these patterns. */
  readonly oneOf?: readonly string[] | undefined;
  holds(facts: Facts): boolean;
}

type Test = (value: string, facts: Facts) => boolean;

interface ParseContext {
  readonly operator: string;
  readonly variables: boolean;
}

/** Builds a predicate that matches any of the given values. */
interface Operator {
  readonly make: (
    values: readonly string[],
    context: ParseContext,
  ) => Test & { keys?: readonly FactKey[] };
  readonly isNegated?: true;
}

const NAME = /^(?:(ForAllValues|ForAnyValue):)?([A-Za-z]+?)(IfExists)?$/i;

const equal = texts({ wildcards: false });
const equalLetters = texts({ wildcards: false, ignoreCase: true });
const like = texts({ wildcards: true });

const OPERATORS: Readonly<Record<string, Operator>> = {
  stringequals: { make: equal },
  stringnotequals: { make: equal, isNegated: true },
  stringequalsignorecase: { make: equalLetters },
  stringnotequalsignorecase: { make: equalLetters, isNegated: true },
  stringlike: { make: like },
  stringnotlike: { make: like, isNegated: true },
  arnequals: { make: like },
  arnnotequals: { make: like, isNegated: true },
  arnlike: { make: like },
  arnnotlike: { make: like, isNegated: true },
  bool: { make: flags },
  ipaddress: { make: addresses },
  notipaddress: { make: addresses, isNegated: true },
  dateequals: { make: times((a, b) => a === b) },
  datenotequals: { make: times((a, b) => a === b), isNegated: true },
  datelessthan: { make: times((a, b) => a < b) },
  datelessthanequals: { make: times((a, b) => a <= b) },
  dategreaterthan: { make: times((a, b) => a > b) },
  dategreaterthanequals: { make: times((a, b) => a >= b) },
};

/** Reads the conditions under one operator. Throws MalformedPolicy. */
export function readConditions(
  operator: string,
  members: unknown,
  variables: boolean,
): readonly Condition[] {
  if (typeof members !== 'object' || members === null || Array.isArray(members)) {
    throw new MalformedPolicy(`The condition ${operator} must be an object of keys and values.`);
  }
  return Object.entries(members).map(([name, given]) => {
    const key = factOf(name);
    if (key === undefined) throw new MalformedPolicy(`The condition key ${name} is not supported.`);
    const values = (Array.isArray(given) ? given : [given]) as readonly unknown[];
    if (values.length === 0 || !values.every(isScalar)) {
      throw new MalformedPolicy(`The condition key ${name} needs a text, or a list of texts.`);
    }
    return conditionOf(key, values.map(String), { operator, variables });
  });
}

function isScalar(value: unknown): boolean {
  return ['string', 'number', 'boolean'].includes(typeof value);
}

function conditionOf(key: FactKey, values: readonly string[], context: ParseContext): Condition {
  const { operator: name } = context;
  const [, quantifier, base = '', ifExists] = NAME.exec(name) ?? [];
  if (/^null$/i.test(name)) {
    const isExpected = flags(values, context);
    return { keys: [key], holds: (facts) => isExpected(String(facts(key) === undefined)) };
  }
  const operator = Object.hasOwn(OPERATORS, base.toLowerCase())
    ? OPERATORS[base.toLowerCase()]
    : undefined;
  if (operator === undefined) {
    throw new MalformedPolicy(`The condition operator ${name} is not supported.`);
  }
  const { make, isNegated = false } = operator;
  const test = make(values, context);
  const matches: Test = (value, facts) => test(value, facts) !== isNegated;
  // Without a quantifier, a negated operator requires that none of the values matches.
  const wantsAll = quantifier === undefined ? isNegated : /^ForAllValues$/i.test(quantifier);
  const ifNone = quantifier === undefined ? isNegated || ifExists !== undefined : wantsAll;
  return {
    keys: [key, ...(test.keys ?? [])],
    oneOf: isNegated ? undefined : values,
    holds(facts) {
      const given = facts(key) ?? [];
      if (given.length === 0) return ifNone || ifExists !== undefined;
      return wantsAll
        ? given.every((value) => matches(value, facts))
        : given.some((value) => matches(value, facts));
    },
  };
}

function texts(rules: {
  readonly wildcards: boolean;
  readonly ignoreCase?: true;
}): Operator['make'] {
  return (values, { variables }) => {
    const patterns = values.map((value) => new TextPattern(value, { ...rules, variables }));
    const test: Test = (value, facts) => patterns.some((pattern) => pattern.matches(value, facts));
    return Object.assign(test, { keys: patterns.flatMap(({ keys }) => keys) });
  };
}

function flags(values: readonly string[], { operator }: ParseContext): (value: string) => boolean {
  const expected: readonly string[] = values.map((value) => value.toLowerCase());
  if (expected.some((value) => value !== 'true' && value !== 'false')) {
    throw new MalformedPolicy(`The condition ${operator} compares only with true and false.`);
  }
  return (value) => expected.includes(value);
}

function addresses(values: readonly string[], { operator }: ParseContext): Test {
  const isWithin = addressRanges(values);
  if (isWithin === undefined) {
    throw new MalformedPolicy(
      `The condition ${operator} needs addresses such as 203.0.113.0/24, not ${values.join(', ')}.`,
    );
  }
  // Cached: the check costs a tenth of a small request, and clients usually send many.
  const cache = new LRUCache<string, boolean>({ max: ADDRESSES_REMEMBERED_MAX });
  return (address) => {
    const before = cache.get(address);
    if (before !== undefined) return before;
    const now = isWithin(address);
    cache.set(address, now);
    return now;
  };
}

/** Seconds since the epoch, or a time as in 2026-01-31T12:00:00Z. */
const SECONDS = /^\d+(\.\d+)?$/;
const ISO = /^\d{4}-\d{2}-\d{2}(T\d{2}:\d{2}(:\d{2}(\.\d+)?)?(Z|[+-]\d{2}:?\d{2}))?$/;

function times(compare: (given: number, expected: number) => boolean): Operator['make'] {
  return (values, { operator }) => {
    const expected = values.map(msOf);
    if (expected.some(Number.isNaN)) {
      throw new MalformedPolicy(
        `The condition ${operator} needs times such as 2026-01-31T12:00:00Z, not ${values.join(', ')}.`,
      );
    }
    return (value) => expected.some((ms) => compare(msOf(value), ms));
  };
}

function msOf(text: string): number {
  if (SECONDS.test(text)) return Number(text) * 1000;
  return ISO.test(text) ? Date.parse(text) : Number.NaN;
}
