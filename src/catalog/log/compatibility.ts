/**
 * Knows what each release can read, and tells the rest of the program which features it may use
 * while members of earlier releases run, or while `--compatible-with` keeps a rollback possible.
 *
 * Every release has a *format*, a number that its members advertise. A feature is allowed when all
 * members have at least its format, and the metadata is marked with it (format-mark.ts). Other
 * directories only pass formats on and compare them with each other.
 */
import { type ServiceError, validation } from '../../base/errors.ts';
import type { EarlierRelease } from '../../host/config/earlier-releases.ts';
import type { CatalogState } from '../catalog-state.ts';
import { lacksMark } from './format-mark.ts';

/**
 * The format of this release. It is incremented for each new record kind, schemaless row column or
 * use of the WAL that all members of a cluster must support before any of them writes it, and at
 * least once in each release.
 */
export const RECORDS_FORMAT = 12;

const RELEASE_FORMATS: Readonly<Record<EarlierRelease, number>> = {
  '0.4.0': 9,
  '0.5.0': 10,
  '0.6.0': 11,
};

interface Requirement {
  /** The first format that supports the feature. */
  readonly format: number;
  /** The message of a refusal, which the names of the older members complete. */
  readonly refusal?: string;
  /** Present if an older member exits on it, so that even one not heard yet must be ruled out. */
  readonly awaitsAllMembers?: true;
}

const UPGRADED = 'when all members run this version. Older';
const UNRESTRICTED = 'when all members run this version without --compatible-with. Older';
const STATEMENTS = `The statement can run ${UPGRADED}`;
const MUTATIONS = `Rows can be changed ${UPGRADED}`;
const MATERIALIZED_VIEWS = `Materialized views can be created ${UNRESTRICTED}`;

const FEATURES = {
  /** INSERT, and the statements that alter a table. */
  statements: { format: 5 },
  /** Rows have the id of their import in a hidden column. */
  'load-ids': { format: 5 },
  'soft-deleted-tables': { format: 5 },
  /** An older member would commit without a check for conflicts, and take no part in erasures. */
  mutations: { format: 6, refusal: MUTATIONS },
  /** Commits fail after the garbage collector has raised the epoch of their table. */
  'commit-fences': { format: 6 },
  'staged-tables': { format: 7, refusal: `Tables can be created or restored ${UPGRADED}` },
  'added-shards': { format: 8, refusal: 'Shards cannot be added until these members are upgraded' },
  manifests: { format: 8, awaitsAllMembers: true },
  views: { format: 9, refusal: `Tables can be changed ${UPGRADED}` },
  /** An older member would move the column to the end. */
  'type-changes': { format: 10, refusal: MUTATIONS },
  /** INSERT … ON CONFLICT. */
  upserts: { format: 10 },
  'materialized-views': { format: 10, refusal: MATERIALIZED_VIEWS },
  /** The sources of materialized views expire, and the views of 0.4.0 are repaired. */
  'final-bins': { format: 10 },
  /** ADD COLUMN needs no second operation for the comment. */
  'column-comments-in-one-record': { format: 10 },
  /** What record-versions.ts lists, such as table traits and default retentions. */
  'extended-definitions': { format: 10, refusal: `The statement can run ${UNRESTRICTED}` },
  /** Rows with values that only statements and imports can write, such as very long ones. */
  'values-beyond-api': { format: 10 },
  /** Objects are divided by series, and tiles are merged although they have hot rows. */
  retiling: { format: 10 },
  'dropped-manifests': { format: 10 },
  /** Rows that cannot be sealed are written to the WAL again, so that it can be truncated. */
  'logging-again': { format: 11 },
  /** Appended rows have hidden columns for their order, and writes probe for such rows. */
  'arrival-order': { format: 11 },
  /** The hot rows that an upsert replaces are kept within their generation. */
  'replacing-in-place': { format: 11 },
  'downsampled-views': { format: 11, refusal: MATERIALIZED_VIEWS },
  /** Names of metrics and labels that have no rows do not count towards a table's limits. */
  'unused-names': { format: 11 },
  'account-moves': { format: 11, refusal: 'accounts can move once these members are upgraded' },
  /** Operations on several tables are committed together. */
  batches: { format: 11 },
  /** A seal's record adds objects whose rows, with all their hidden columns, were in no WAL. */
  'bulk-loads': { format: 11 },
  /** A mutation is recorded in parts, and then committed by one small operation. */
  'staged-changes': { format: 12 },
  /** A table remembers the files whose rows it has appended. */
  'import-records': { format: 12, refusal: `Imports are recorded ${UNRESTRICTED}` },
  /** Tiles that were divided in space for their rate of writes are followed by one again. */
  'ended-stripes': { format: 12, awaitsAllMembers: true },
  /** A shortened retention deletes no rows for a while. An older member would delete them at once. */
  'paused-expiry': { format: 12 },
  rules: { format: 12, refusal: `Alerts and recording rules can be created ${UNRESTRICTED}` },
} as const satisfies Record<string, Requirement>;

export type Feature = keyof typeof FEATURES;

export interface Compatibility {
  /** It is cheap enough to be called for every write. */
  allows(feature: Feature): boolean;
  /** Throws a ValidationException that names the older members, unless the feature is allowed. */
  require(feature: Feature): void;
  /** Returns the error that require() would throw. */
  refusalOf(feature: Feature): ServiceError | undefined;
}

/** The processes that read the metadata. A single server is its only member. */
export interface MemberFormats {
  readonly self: { readonly name: string };
  /** The live members, including this one. */
  readonly present: readonly { readonly name: string; readonly recordsFormat: number }[];
  /** Whether this process has run long enough to know all of them. */
  readonly hasHeardAll: boolean;
}

export function compatibilityWith(
  membersNow: () => MemberFormats | undefined,
  stateNow: () => CatalogState,
): Compatibility {
  const allows = (feature: Feature): boolean => {
    const members = membersNow();
    if (members === undefined) return true;
    const { format, awaitsAllMembers }: Requirement = FEATURES[feature];
    if (lacksMark(stateNow(), format) || (awaitsAllMembers && !members.hasHeardAll)) return false;
    return members.present.every(({ recordsFormat }) => recordsFormat >= format);
  };
  const refusalOf = (feature: Feature): ServiceError | undefined => {
    const members = membersNow();
    if (members === undefined || allows(feature)) return undefined;
    const { format, refusal = STATEMENTS }: Requirement = FEATURES[feature];
    const older = members.present.filter(({ recordsFormat }) => recordsFormat < format);
    // This process counts as an older member until it has marked the metadata.
    const names = (older.length > 0 ? older : [members.self]).map(({ name }) => name);
    return validation(`${refusal}: ${names.join(', ')}.`);
  };
  return {
    allows,
    refusalOf,
    require(feature) {
      const refusal = refusalOf(feature);
      if (refusal !== undefined) throw refusal;
    },
  };
}

export function formatOfRelease(release: EarlierRelease): number {
  return RELEASE_FORMATS[release];
}

/** Returns undefined for the format of this release. */
export function releaseOfFormat(format: number): string | undefined {
  return Object.entries(RELEASE_FORMATS).find(([, each]) => each === format)?.[0];
}
