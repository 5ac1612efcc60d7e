/**
 * Writes the notifications about alerts, in the format of each kind of destination. Labels and
 * messages come from rows, so the formats of chat services keep them from being read as mentions
 * or links.
 */
import { createHash } from 'node:crypto';
import { assertNever } from '../../base/assert.ts';
import { scheduledQueryArn } from '../../catalog/api.ts';
import type { AlertDestination } from '../../host/config/notification-config.ts';
import { entriesOf, type Labels, labelValue } from '../../promql/api.ts';
import type { Notification } from '../../substrate/notifications/api.ts';
import { type Alert, messageOf } from './alert.ts';
import type { DatabaseName } from './rule-deps.ts';

export interface MessageContext extends DatabaseName {
  readonly region: string;
  /** Whether the account is the server's default one. */
  readonly isOwnAccount: boolean;
  /** The real time. */
  readonly nowMs: number;
}

/** Alertmanager forgets a firing alert unless it is sent again. It has time for four attempts. */
export const RESEND_MS = 60_000;
const EXPIRY_MS = 4 * RESEND_MS;
/** Discord accepts 2,000 characters, and escaping may double their number. */
const DISCORD_CHARS_MAX = 1000;
/** The ARN of a rule is sent in a header, so its length is bounded. */
const ARN_NAME_CHARS_MAX = 200;
const ZERO_WIDTH_SPACE = '\u200b';

/** Only Alertmanager takes more than one alert in a notification. */
export function notificationOf(
  alerts: readonly Alert[],
  { format, address }: Pick<AlertDestination, 'format' | 'address'>,
  context: MessageContext,
): Notification {
  const alert = alerts[0]!;
  const name = encodeURIComponent(alert.rule.toWellFormed()).slice(0, ARN_NAME_CHARS_MAX);
  return {
    id: idOf(alert, context),
    topicArn: format === 'sns' ? address : '',
    queryArn: scheduledQueryArn(context, `${context.database}.${name}`),
    type: typeOf(alert),
    body: JSON.stringify(bodyOf(alerts, format, context)),
  };
}

/** The id is a hash of the change's key in the history, and so the same for every attempt. */
function idOf(
  { rule, fingerprint, state, changedMs }: Alert,
  { accountId, database }: DatabaseName,
) {
  const change = JSON.stringify([accountId, database, rule, fingerprint, state, changedMs]);
  return createHash('sha256').update(change).digest('hex').slice(0, 32);
}

function typeOf({ state }: Alert): string {
  return `ALERT_${state.toUpperCase()}`;
}

function bodyOf(
  alerts: readonly Alert[],
  format: AlertDestination['format'],
  context: MessageContext,
) {
  const alert = alerts[0]!;
  switch (format) {
    case 'webhook':
    case 'sns':
      return changeOf(alert, context);
    case 'alertmanager':
      return alerts.map((each) => forAlertmanager(each, context));
    case 'slack':
      return { text: forSlack(textOf(alert, context)) };
    case 'discord': {
      const text = textOf(alert, context).slice(0, DISCORD_CHARS_MAX).toWellFormed();
      return { content: text.replace(/[\\*_~`|<>#[\]]/g, '\\$&'), allowed_mentions: { parse: [] } };
    }
    case 'teams':
      return forTeams(textOf(alert, context));
    default:
      return assertNever(format, 'format of a destination');
  }
}

function changeOf(alert: Alert, context: MessageContext) {
  return {
    type: typeOf(alert),
    id: idOf(alert, context),
    account: context.accountId,
    database: context.database,
    alert: alert.rule,
    fingerprint: alert.fingerprint,
    state: alert.state,
    time: isoOf(alert.changedMs),
    activeSince: isoOf(alert.activeMs),
    severity: labelValue(alert.labels, 'severity') || null,
    message: messageOf(alert),
    labels: Object.fromEntries(entriesOf(alert.labels)),
    measures: measuresOf(alert),
    annotations: Object.fromEntries(entriesOf(alert.annotations)),
  };
}

/** Users can write to the history, so this may be anything. */
export function measuresOf({ measures }: Alert): Readonly<Record<string, unknown>> {
  try {
    return { ...JSON.parse(measures) };
  } catch {
    return {};
  }
}

function textOf(alert: Alert, { database }: DatabaseName): string {
  const title = `[${alert.state.toUpperCase()}] ${database}.${labelValue(alert.labels, 'alertname')}`;
  const labels = entriesOf(alert.labels).filter(([name]) => name !== 'alertname');
  const listed = labels.map(([name, value]) => `${name}: ${value}`).join(', ');
  return [title, messageOf(alert), listed].filter((line) => line !== '').join('\n');
}

/** Mattermost, Rocket.Chat and Google Chat take the same body, but also read `@all` and links. */
function forSlack(text: string): string {
  const escaped = text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  return escaped.replace(/@|\](?=[(:])/g, `$&${ZERO_WIDTH_SPACE}`);
}

/** In an Adaptive Card, a TextRun is the element that has no Markdown. */
function forTeams(text: string) {
  const body = text
    .split('\n')
    .map((line) => ({ type: 'RichTextBlock', inlines: [{ type: 'TextRun', text: line }] }));
  const content = { type: 'AdaptiveCard', version: '1.2', body };
  return {
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }],
  };
}

/** Alertmanager identifies an alert by its labels alone, so these have to name the database. */
function forAlertmanager(
  alert: Alert,
  { database, accountId, isOwnAccount, nowMs }: MessageContext,
) {
  const isFiring = alert.state === 'firing';
  const changedMs = Math.min(alert.changedMs, nowMs);
  return {
    labels: {
      ...withPlainNames(alert.labels),
      tessera_database: database,
      tessera_account: isOwnAccount ? undefined : accountId,
    },
    annotations: withPlainNames(alert.annotations),
    startsAt: isoOf(isFiring ? changedMs : Math.min(alert.activeMs, changedMs)),
    endsAt: isoOf(isFiring ? nowMs + EXPIRY_MS : changedMs),
  };
}

/** Alertmanager before 0.27 refuses names such as `Gerät`, so they get Prometheus's escaping. */
function withPlainNames(labels: Labels): Record<string, string> {
  const escaped = (character: string) =>
    character === '_' ? '__' : `_${character.codePointAt(0)!.toString(16)}_`;
  return Object.fromEntries(
    entriesOf(labels).map(([name, value]) => [
      /^[a-z_]\w*$/i.test(name) ? name : `U__${name.replace(/^\d|[^a-zA-Z\d]/gu, escaped)}`,
      value,
    ]),
  );
}

function isoOf(ms: number): string {
  return new Date(ms).toISOString();
}
