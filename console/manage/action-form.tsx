/**
 * A dialog form for one API operation. It shows the equivalent AWS CLI command as the user types.
 */

import { useComputed, useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { ErrorMessage } from '../error-message.tsx';
import { queryTexts, type Texts } from '../server/query.ts';
import { call, callUnlessThere } from '../server/request.ts';
import { cliText } from './cli-text.ts';

export interface Action {
  readonly service: 'write' | 'query';
  readonly operation: string;
  readonly title: string;
  /** The label of the submit button. */
  readonly verb: string;
  readonly isDangerous?: boolean;
  /** Whether the fields need a wide dialog. The command is then collapsed to leave room for them. */
  readonly isWide?: boolean;
  readonly fields?: ComponentChildren;
  /** An operation that first creates a required resource, unless it already exists. */
  readonly before?: Pick<Action, 'operation' | 'input'>;
  /** Another way to reach the same goal, which the user can switch to. */
  readonly alternative?: { readonly label: string; readonly action: Action };
  /** Explains what the operation will do with the current fields, or warns about them. */
  readonly notice?: (fields: (name: string) => string) => Notice;
  /** Builds the operation's input. `fields` returns the value of a form field by name. */
  readonly input: (fields: (name: string) => string) => object;
  /** Receives the result of a statement that has succeeded. */
  readonly onRows?: (rows: Texts) => void;
}

interface Notice {
  readonly notice: string;
  readonly isWarning: boolean;
}

export interface ActionFormProps {
  readonly action: Action;
  readonly close: (isDone: boolean) => void;
}

export function ActionForm({ action: first, close }: ActionFormProps) {
  const chosen = useSignal(first);
  const choose = (next: Action) => {
    chosen.value = next;
  };
  return <Form key={chosen.value.title} action={chosen.value} close={close} choose={choose} />;
}

function Form({ action, close, choose }: ActionFormProps & { choose: (next: Action) => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const form = useRef<HTMLFormElement>(null);
  const input = useSignal<object>({});
  const needed = useSignal<object>({});
  const notice = useSignal<Notice | undefined>(undefined);
  const errorText = useSignal('');
  const isBusy = useSignal(false);
  const { service, operation, title, verb, isDangerous, isWide, before, alternative } = action;
  const command = useComputed(() => {
    const own = cliText(service, operation, input.value);
    return before ? `${cliText('write', before.operation, needed.value)}\n${own}` : own;
  });
  const read = () => {
    const data = new FormData(form.current as HTMLFormElement);
    const field = (name: string) => String(data.get(name) ?? '').trim();
    input.value = action.input(field);
    notice.value = action.notice?.(field);
    if (before) needed.value = before.input(field);
  };
  useEffect(() => {
    dialog.current?.showModal();
    read();
  }, []);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    read();
    isBusy.value = true;
    try {
      if (before) await callUnlessThere(before.operation, needed.value);
      await perform(action, input.value);
      close(true);
    } catch (error) {
      errorText.value = (error as Error).message;
      isBusy.value = false;
    }
  };
  return (
    <dialog
      ref={dialog}
      class={isWide ? 'action wide' : 'action'}
      aria-label={title}
      onClose={() => close(false)}
    >
      <form ref={form} onInput={read} onSubmit={submit}>
        <h2>{title}</h2>
        {action.fields}
        {notice.value && <NoticeText {...notice.value} />}
        <details open={!isWide}>
          <summary>Equivalent AWS CLI command</summary>
          <pre>{command.value}</pre>
        </details>
        <ErrorMessage text={errorText.value} />
        <div class="buttons">
          {alternative && (
            <button type="button" class="quiet" onClick={() => choose(alternative.action)}>
              {alternative.label}
            </button>
          )}
          <button type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button type="submit" class={isDangerous ? 'danger' : 'primary'} disabled={isBusy.value}>
            {verb}
          </button>
        </div>
      </form>
    </dialog>
  );
}

/** A statement has succeeded only when its last page has arrived. */
async function perform(
  { operation, onRows }: Action,
  input: { readonly QueryString?: string },
): Promise<void> {
  if (operation !== 'Query') return await call(operation, input);
  const rows = await queryTexts(input.QueryString ?? '');
  onRows?.(rows);
}

function NoticeText({ notice, isWarning }: Notice) {
  return (
    <p class={isWarning ? 'error' : 'hint'} role="status">
      {notice}
    </p>
  );
}

interface FieldProps {
  readonly name: string;
  readonly label: string;
  readonly value?: string | number;
  /** The minimum value. Setting it makes the field numeric. */
  readonly min?: number;
  /** A regular expression that the whole value must match. */
  readonly pattern?: string;
  readonly hint?: string;
  readonly isOptional?: boolean;
}

export function Field({ name, label, value, min, pattern, hint, isOptional }: FieldProps) {
  return (
    <label>
      {label}
      <input
        name={name}
        value={value ?? ''}
        {...(min === undefined ? {} : ({ type: 'number', min } as const))}
        pattern={pattern}
        required={!isOptional}
        spellcheck={false}
        autocomplete="off"
      />
      {hint !== undefined && <small class="hint">{hint}</small>}
    </label>
  );
}
