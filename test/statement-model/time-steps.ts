/** The steps that change a retention, move the clock or restart the server. */
import { check, checkDefinition, checkNames } from './checks.ts';
import type { Context, Step } from './context.ts';
import {
  DAY_MS,
  HOUR_MS,
  MINUTE_MS,
  REVEALING_DAYS,
  type Relation,
  type Retention,
  retentionMs,
} from './model.ts';
import { insertValues } from './row-steps.ts';

export const DEFAULT_RETENTION: Retention = { memoryHours: 6, property: 'retention', days: 73_000 };

export function drawRetention(context: Context): Retention {
  return { ...DEFAULT_RETENTION, days: context.pick([2, 2, 3, 5, 10, 30]) };
}

export function keywordOf(relation: Relation): string {
  return relation.kind === 'view' ? 'MATERIALIZED VIEW' : 'TABLE';
}

export async function setRetention(
  context: Context,
  relation: Relation,
  change: Pick<Retention, 'memoryHours'> | Pick<Retention, 'property' | 'days'>,
): Promise<void> {
  const sql =
    'days' in change
      ? `${change.property} = ${change.days}d`
      : `memory_retention = ${change.memoryHours}h`;
  await context.server.execute(
    `ALTER ${keywordOf(relation)} ${relation.name} SET PROPERTIES ${sql}`,
  );
  relation.retention = { ...relation.retention, ...change };
  relation.graceFromMs = Math.max(relation.graceFromMs, context.model.nowMs);
  await context.advance();
  await check(context, relation);
}

/** Makes all stored rows visible, so that the check finds any that have missed their deadline. */
export async function reveal(context: Context, relation: Relation): Promise<void> {
  await setRetention(context, relation, { property: 'retention', days: REVEALING_DAYS });
}

export const setProperties: Step = async (context) => {
  const relation = context.pick([...context.model.live(), ...context.model.tables()]);
  const { days } = drawRetention(context);
  if (relation.kind === 'view')
    return await setRetention(context, relation, { property: 'retention', days });
  const beforeMs = retentionMs(relation);
  const property = context.oneIn(5) ? 'magnetic_retention' : 'retention';
  const memoryHours = context.pick([1, 12, 24, 30]);
  await setRetention(context, relation, context.oneIn(4) ? { memoryHours } : { property, days });
  if (retentionMs(relation) > beforeMs + DAY_MS) await insertValues(context, relation);
};

export const jump: Step = async (context) => {
  const spanMs = context.pick([HOUR_MS, 8 * HOUR_MS, DAY_MS, 4 * DAY_MS, 8 * DAY_MS, 21 * DAY_MS]);
  const byMs = (1 + context.integer(spanMs / MINUTE_MS)) * MINUTE_MS + 1;
  // Views store their bins first, and sources delete rows later, so a long jump has two parts.
  const restMs = byMs > DAY_MS ? 2 * HOUR_MS : 0;
  await context.advance(byMs - restMs);
  if (restMs > 0) await context.advance(restMs);
  await check(context);
  for (const table of context.model.tables()) {
    if (context.model.visible(table, table.rows).length === 0) await insertValues(context, table);
  }
};

export async function restart(context: Context): Promise<void> {
  const { model, server } = context;
  await server.end(context.pick(['kill', 'kill', 'stop']));
  await server.start();
  // The manual clock starts at the system time again. A jump may postpone deletion by a day.
  await context.advance();
  for (const relation of model.relations) relation.graceFromMs = model.nowMs + DAY_MS;
  await checkNames(context);
  await check(context);
  for (const table of model.tables()) await checkDefinition(context, table);
}
