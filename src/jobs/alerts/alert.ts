/**
 * An alert, and how one evaluation of its rule changes it. The states and their timing are those of
 * Prometheus:
 *
 *     the row appears ──► pending ── it has stayed for FOR ──► firing
 *                            │                                   │ it has been absent for
 *                            ▼ it is absent                      ▼ KEEP FIRING FOR
 *                         inactive                            resolved
 */
import { createHash } from 'node:crypto';
import type { AlertState } from '../../base/rows/alert-history.ts';
import type { RuleEntry } from '../../catalog/api.ts';
import { type Labels, labelsJson, labelValue } from '../../promql/api.ts';

/** The fingerprints of the two alerts that the server raises about a rule itself. */
export const FAILING = 'failing';
export const BEHIND = 'behind';

/** What one row of a rule's result says. */
export interface Finding {
  readonly fingerprint: string;
  readonly labels: Labels;
  /** Names and texts in turn, like labels, but a text may be empty. */
  readonly annotations: readonly string[];
  /** A JSON object with the columns that are not labels. */
  readonly measures: string;
}

export interface Alert extends Finding {
  /** The name of its rule. */
  readonly rule: string;
  readonly state: AlertState;
  /** When its row appeared, and when it got this state. */
  readonly activeMs: number;
  readonly changedMs: number;
  /** The destinations that are told of it. They are chosen when it fires. */
  readonly destinations: readonly string[];
  /** The first evaluation without its row, while it keeps firing. This is not stored. */
  readonly absentMs?: number | undefined;
}

export interface Evaluation extends Pick<RuleEntry, 'forMs' | 'keepFiringMs'> {
  readonly rule: string;
  readonly findings: readonly Finding[];
  readonly atMs: number;
  readonly destinations: readonly string[];
}

/** The timing with which an alert fires and is resolved without any delay. */
export const AT_ONCE = { forMs: 0, keepFiringMs: 0 };

export function fingerprintOf(labels: Labels): string {
  return createHash('sha256').update(labelsJson(labels)).digest('hex').slice(0, 16);
}

export function isAboutRule({ fingerprint }: Finding): boolean {
  return fingerprint === FAILING || fingerprint === BEHIND;
}

export function isActive({ state }: Alert): boolean {
  return state === 'pending' || state === 'firing';
}

/** Rule files have the text for people under one of these names. */
export function messageOf({ annotations }: Finding): string {
  const texts = ['summary', 'description', 'message'].map((name) => labelValue(annotations, name));
  return texts.find((text) => text !== '') ?? '';
}

/**
 * Returns the alerts after an evaluation, including those that it has ended. An alert whose state
 * has changed gets `changedMs`, which must be later than all earlier changes.
 */
export function evaluated(
  active: readonly Alert[],
  { rule, findings, atMs, forMs, keepFiringMs, destinations }: Evaluation,
  changedMs: number,
): readonly Alert[] {
  const absent = new Map(active.map((alert) => [alert.fingerprint, alert]));
  const present = findings.map((finding): Alert => {
    const before = absent.get(finding.fingerprint);
    absent.delete(finding.fingerprint);
    const alert: Alert = before
      ? { ...before, ...finding, absentMs: undefined }
      : { ...finding, rule, state: 'pending', activeMs: atMs, changedMs, destinations: [] };
    const fires = alert.state === 'pending' && atMs - alert.activeMs >= forMs;
    return fires ? { ...alert, state: 'firing', changedMs, destinations } : alert;
  });
  const others = [...absent.values()].map((alert): Alert => {
    if (alert.state === 'pending') return { ...alert, state: 'inactive', changedMs };
    const { absentMs = atMs } = alert;
    return Math.max(0, atMs - absentMs) < keepFiringMs
      ? { ...alert, absentMs }
      : { ...alert, state: 'resolved', changedMs };
  });
  return [...present, ...others];
}
