/** The query history: the statements run in this browser, and their outcomes. */
import { effect, signal } from '@preact/signals';
import { keep, kept } from '../storage.ts';
import type { Run, RunState } from './run.ts';

export interface PastStatement {
  readonly text: string;
  readonly atMs: number;
  /** Undefined while the statement runs, and for the text of a closed tab. */
  readonly outcome?: { readonly state: RunState; readonly tookMs: number; readonly rows: number };
}

const HISTORY_MAX = 200;

export const history = signal<readonly PastStatement[]>(kept('history') ?? []);
effect(() => keep('history', history.value));

export function remember(texts: readonly string[]): void {
  const past = history.value.filter(({ text }) => !texts.includes(text));
  const latest = texts.map((text) => ({ text, atMs: Date.now() }));
  history.value = [...latest.toReversed(), ...past].slice(0, HISTORY_MAX);
}

export function rememberOutcome({ text, state, tookMs, rows }: Run): void {
  const outcome = { state: state.value, tookMs, rows: rows.length };
  history.value = history.value.map((past) => (past.text === text ? { ...past, outcome } : past));
}
