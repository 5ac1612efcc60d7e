/** Gives other components access to the open editor, whose code is lazy-loaded. */
import type { EditorView } from '@codemirror/view';

let view: EditorView | undefined;

export function setOpenEditor(opened: EditorView): void {
  view = opened;
}

/** Inserts a name at the cursor, with a space to separate it from a preceding word. */
export function insertText(text: string): void {
  if (view === undefined) return;
  const { state } = view;
  const { from } = state.selection.main;
  const gap = /^$|[\s(,.]/.test(state.sliceDoc(from - 1, from)) ? '' : ' ';
  view.dispatch(state.replaceSelection(gap + text));
  view.focus();
}

/** Moves the cursor to an offset and focuses the editor. */
export function revealOffset(at: number): void {
  view?.dispatch({ selection: { anchor: at }, scrollIntoView: true });
  view?.focus();
}
