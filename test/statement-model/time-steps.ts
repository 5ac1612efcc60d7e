/** The steps that change a retention or another property, or move the clock. */
import { check, checkDefinition } from './checks.ts';
import type { Context, Step } from './context.ts';
import {
  DAY_MS,
  HOUR_MS,
  MINUTE_MS,
  REVEALING_DAYS,
  type Relation,
  type Retention,
  retentionMs,
  type Table,
} from './model.ts';
import { insertValues } from './row-steps.ts';

export const DEFAULT_RETENTION: Retention = { memoryHours: 6, property: 'retention', days: 73_000 };

export function drawRetention(context: Context): Retention {
  return { ...DEFAULT_RETENTION, days: context.pick([2, 2, 3, 5, 10, 30]) };
}

export function keywordOf(relation: Relation): string {
  return relation.kind === 'view' ? 'MATERIALIZED VIEW' : 'TABLE';
}

function period(context: Context, count: number, byDefault: number, unit: 'DAY' | 'HOUR'): string {
  if (count === byDefault) return 'DEFAULT';
  const short = `${count}${unit[0]!.toLowerCase()}`;
  return context.pick([short, `'${short}'`, `INTERVAL '${count}' ${unit}`]);
}

export async function setRetention(
  context: Context,
  relation: Relation,
  change: Partial<Retention>,
): Promise<void> {
  const assignments = [
    change.days !== undefined &&
      `${change.property} = ${period(context, change.days, DEFAULT_RETENTION.days, 'DAY')}`,
    change.memoryHours !== undefined &&
      `memory_retention = ${period(context, change.memoryHours, DEFAULT_RETENTION.memoryHours, 'HOUR')}`,
  ];
  const list = context.shuffled(assignments.filter(Boolean)).join(', ');
  await context.server.execute(
    `ALTER ${keywordOf(relation)} ${relation.name} SET PROPERTIES ${list}`,
  );
  relation.retention = { ...relation.retention, ...change };
  relation.graceFromMs = Math.max(relation.graceFromMs, context.model.nowMs);
  await context.advance();
  await checkDefinition(context, relation);
  await check(context, relation);
}

/** Makes all stored rows visible, so that the check finds any that have missed their deadline. */
export async function reveal(context: Context, relation: Relation): Promise<void> {
  await setRetention(context, relation, { property: 'retention', days: REVEALING_DAYS });
}

export const setProperties: Step = async (context) => {
  const relation = context.pick([...context.model.live(), ...context.model.tables()]);
  const { days } = context.oneIn(8) ? DEFAULT_RETENTION : drawRetention(context);
  if (relation.kind === 'view')
    return await setRetention(context, relation, { property: 'retention', days });
  const beforeMs = retentionMs(relation);
  const property = context.oneIn(5) ? 'magnetic_retention' : 'retention';
  const memoryHours = context.pick([1, 6, 12, 24, 30]);
  const total = { property, days } as const;
  const changes = [{ memoryHours }, total, total, { ...total, memoryHours }];
  await setRetention(context, relation, context.pick(changes));
  if (retentionMs(relation) > beforeMs + DAY_MS) await insertValues(context, relation);
};

async function setFlag(context: Context, table: Table, name: string, value: boolean) {
  const text = value && context.oneIn(2) ? 'DEFAULT' : value;
  await context.server.execute(`ALTER TABLE ${table.name} SET PROPERTIES ${name} = ${text}`);
}

/** Changes which rows a table accepts, and then writes to it. */
export const setWriteProperties: Step = async (context) => {
  const { model, server } = context;
  const table = context.prefer(model.tables(), (each) => !!each.partitionKey);
  const { partitionKey } = table;
  if (context.oneIn(4)) {
    const others = table.columns.filter((column) => column !== partitionKey?.column);
    const { name } = context.prefer(others, ({ role }) => role === 'dimension');
    const value = partitionKey && context.oneIn(2) ? 'DEFAULT' : `'${name}'`;
    const list = `retention = 1d, partition_key = ${value}`;
    await server.execute(`ALTER TABLE ${table.name} SET PROPERTIES ${list}`, true);
  }
  if (partitionKey && table.hasMagneticWrites && !context.oneIn(3)) {
    partitionKey.isRequired = !partitionKey.isRequired;
    await setFlag(context, table, 'partition_key_required', partitionKey.isRequired);
  } else {
    table.hasMagneticWrites = !table.hasMagneticWrites;
    await setFlag(context, table, 'magnetic_writes', table.hasMagneticWrites);
  }
  await checkDefinition(context, table);
  await insertValues(context, table);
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
